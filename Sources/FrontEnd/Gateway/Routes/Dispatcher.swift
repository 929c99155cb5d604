import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Routing
import Session
import WireProtocol

/// A route of the gateway's own, which needs Hummingbird's request or response.
struct RawRoute: Sendable {
    typealias Handler = @Sendable (Exchange) async throws -> Response

    let operation: API.Operation
    let handler: Handler
}

extension RawRoute {
    init<Input, Output>(_ endpoint: Endpoint<Input, Output>, _ handler: @escaping Handler) {
        self.init(operation: endpoint.operation, handler: handler)
    }
}

/// Takes HTTP requests to the node's routes and to the gateway's own, and holds what they share.
final class Dispatcher: Sendable {
    let node: NodePorts
    let host: any GatewayHost
    let reception: Reception
    let audit: Audit

    init(node: NodePorts, host: any GatewayHost, reception: Reception, audit: Audit) {
        (self.node, self.host, self.reception, self.audit) = (node, host, reception, audit)
    }

    /// A router with every call. A known path says which methods it takes when it is asked with
    /// OPTIONS, and refuses the others with 405.
    func router(_ routes: Routes) -> Router<GatewayContext> {
        var table = routes.all.map { route in
            RawRoute(operation: route.operation) { Response(try await route.serve($0)) }
        }
        table += MediaRoutes.all + ResumableRoutes.all + ExportRoutes().all + HealthRoutes.all
        table.append(HealthRoutes.document(of: table.map(\.operation)))

        let router = Router(context: GatewayContext.self)
        router.add(middleware: ProblemMiddleware())
        var methods: [String: Set<API.Method>] = ["/": [.get], "/**": [.get]]
        for route in table {
            let (path, method) = (route.operation.path, route.operation.method)
            router.on(RouterPath(path), method: method.http) {
                try await route.handler(Exchange($0, $1, self))
            }
            let isNew = methods[path, default: []].insert(method).inserted
            precondition(isNew, "only one handler is registered for \(method) \(path)")
        }
        for path in ["/", "/**"] as [RouterPath] {
            router.on(path, method: .get) { try self.staticFile($0, $1) }
        }
        for (path, known) in methods.sorted(by: { $0.key < $1.key }) {
            // Every GET is a HEAD too, see FrontDesk.
            let own = API.Method.allCases.filter { known.contains($0) && $0 != .options }
            let allowed =
                (own.map(\.rawValue) + (known.contains(.get) ? ["HEAD"] : []) + ["OPTIONS"])
                .joined(separator: ", ")
            let refusal = ServiceError(.methodNotAllowed, "this path takes \(allowed)")
            for method in API.Method.allCases where !known.contains(method) {
                router.on(RouterPath(path), method: method.http) { _, _ -> Response in
                    var response =
                        method == .options
                        ? Response(status: .noContent) : Problem.response(refusal)
                    response.headers[.allow] = allowed
                    return response
                }
            }
        }
        return router
    }

    private func staticFile(_ request: Request, _ context: GatewayContext) throws(ServiceError)
        -> Response
    {
        let configuration = reception.configuration
        let name = request.uri.path == "/" ? "/index.html" : request.uri.path
        let nodeURLs = reception.house?.nodeURLs() ?? []
        let clusterFiles = context.caller.relayURL == nil ? configuration.clusterFiles : nil
        let file = clusterFiles?(nodeURLs)[name] ?? configuration.staticFiles[name]
        guard let file else { throw ServiceError(.notFound, "there is nothing at this path") }
        guard let relayURL = context.caller.relayURL else {
            return file.response(
                to: request, isSecure: configuration.certificate != nil, origins: reception.origins)
        }
        return file.response(
            to: request, isSecure: context.caller.isSecure,
            origins: Origins(policy: GatewayPolicy(), publicURL: relayURL))
    }
}

extension API.Method {
    fileprivate var http: HTTPRequest.Method {
        guard let method = HTTPRequest.Method(rawValue) else {
            preconditionFailure("\(rawValue) is a token")
        }
        return method
    }
}

extension Response {
    init(_ answer: HTTPAnswer) {
        var fields: HTTPFields =
            answer.type.map { [.contentType: $0, .cacheControl: "no-store"] } ?? [:]
        for name in answer.headers.keys.sorted() {
            if let field = HTTPField.Name(name) { fields[field] = answer.headers[name] }
        }
        self.init(
            status: HTTPResponse.Status(code: answer.status), headers: fields,
            body: answer.type == nil
                ? ResponseBody() : ResponseBody(byteBuffer: ByteBuffer(bytes: answer.body)))
    }
}
