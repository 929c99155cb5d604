import MagpieClient
import Testing

struct ServerAddressTests {
    @Test(
        "URLs are read",
        arguments: [
            ("http://127.0.0.1:8080", "127.0.0.1", 8080, "http://127.0.0.1:8080"),
            ("http://a.example", "a.example", 80, "http://a.example"),
            ("http://a.example:443", "a.example", 443, "http://a.example:443"),
            ("ws://h:1/v1/ws?x", "h", 1, "http://h:1"),
            ("http://[::1]:9/", "::1", 9, "http://[::1]:9"),
            ("http://[::1]", "::1", 80, "http://[::1]"),
            ("https://a.example/", "a.example", 443, "https://a.example"),
            ("HTTPS://a.example:80", "a.example", 80, "https://a.example:80"),
            ("https://a.example/chat", "a.example", 443, "https://a.example/chat"),
            ("https://a.example/our/chat//#x", "a.example", 443, "https://a.example/our/chat"),
            ("wss://a.example/chat/v1/ws", "a.example", 443, "https://a.example/chat"),
        ])
    func good(row: (url: String, host: String, port: Int, description: String)) {
        let address = ServerAddress(row.url)
        #expect(address?.host == row.host)
        #expect(address?.port == row.port)
        #expect(address?.description == row.description)
    }

    @Test(
        "what is no URL of a server is refused",
        arguments: [
            "", "127.0.0.1:8080", "ftp://h", "http://", "http://h:0", "http://h:65536",
            "http://h:x", "http://u:p@h", "http://[::1", "http://[::1]x", "https://:443",
            "http://h/a b", "http://h/a\r\nHost: x", "http://h/\u{E9}",
        ])
    func bad(url: String) {
        #expect(ServerAddress(url) == nil)
    }
}
