/// Health, figures and the description of the calls, for load balancers, monitoring and scripts.
/// The gateway has raw handlers for them. It gives the figures only to the operator and to programs
/// on its own machine.
package enum HealthCalls {
    package static let health = get("/healthz")
    /// Whether clients may come; with `?writes=1`, whether what they write is taken too.
    package static let ready = get("/readyz")
    package static let status = get("/status")
    package static let metrics = get("/metrics")
    package static let document = get("/openapi.json")

    private static func get(_ path: String) -> Endpoint<Void, Void> {
        Endpoint(.get, path, .anybody, takes: .nothing, gives: .raw([]))
    }
}
