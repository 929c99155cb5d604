import java.io.IOException;
import java.util.zip.ZipInputStream;

/** Reads an archive from standard input as a stream, and prints the size of each entry. */
public class Unzip {
    public static void main(String[] arguments) throws IOException {
        var archive = new ZipInputStream(System.in);
        while (archive.getNextEntry() != null) System.out.println(archive.readAllBytes().length);
    }
}
