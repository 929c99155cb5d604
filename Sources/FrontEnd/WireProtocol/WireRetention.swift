internal import ChatModel

extension WireRetention {
    init(_ retention: Retention) {
        self.init()
        if let lifetime = retention.text { text = WireLifetime(lifetime) }
        if let lifetime = retention.files { files = WireLifetime(lifetime) }
        exempt = retention.isExempt
    }

    /// As a server has sent it.
    var retention: Retention {
        var retention = Retention(
            text: hasText ? text.lifetime : nil, files: hasFiles ? files.lifetime : nil)
        retention.isExempt = exempt
        return retention
    }

    /// As a client may choose it.
    func choice(_ field: String) throws(ServiceError) -> Retention {
        guard Milliseconds(max(text.seconds, files.seconds)) * 1_000 <= Lifetime.msMax else {
            throw ServiceError.invalid(field, "is more than 30 years")
        }
        return Retention(text: retention.text, files: retention.files)
    }
}

extension WireLifetime {
    fileprivate init(_ lifetime: Lifetime) {
        self.init()
        seconds = UInt32(clamping: (lifetime.ms ?? 0) / 1_000)
        untilReceived = lifetime.endsWhenReceived
    }

    fileprivate var lifetime: Lifetime {
        Lifetime(
            ms: seconds > 0 ? Milliseconds(seconds) * 1_000 : nil, endsWhenReceived: untilReceived)
    }
}
