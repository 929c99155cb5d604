import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;

/** Makes POSTs one after the other with the JDK's client as it comes, and counts the good ones. */
public class Posts {
    public static void main(String[] arguments) throws InterruptedException {
        var client = HttpClient.newHttpClient();
        var request = HttpRequest.newBuilder(URI.create(arguments[0]))
            .header("Authorization", "Bearer " + arguments[1])
            .POST(HttpRequest.BodyPublishers.ofString("{}"))
            .build();
        int count = Integer.parseInt(arguments[2]), good = 0;
        for (int number = 0; number < count; number++) {
            try {
                int status = client.send(request, BodyHandlers.ofString()).statusCode();
                if (status / 100 == 2) good++;
                else System.err.println("status " + status);
            } catch (IOException problem) {
                System.err.println(problem);
            }
        }
        System.out.println(good + " of " + count);
    }
}
