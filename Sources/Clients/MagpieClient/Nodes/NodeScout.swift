internal import ChatModel
internal import NIOCore
internal import Platform
internal import WireProtocol

/// Learns the nodes of the cluster, and takes the socket and the HTTP calls to the user's home.
///
/// Behind a proxy, the addresses that the server names may lead nowhere, or to something else. So
/// the scout tries each in the background, and the client uses it only after it has answered as a
/// node that knows the user. An address that never does so costs no call any time.
actor NodeScout {
    /// What the scout hears from the rest of the client.
    enum News: Sendable {
        case connected
        /// The socket was lost, or a call had to change nodes.
        case trouble
        case stopped
    }

    /// The first socket waits this long for the home node, which saves it a move.
    private static let firstWait = Duration.seconds(1)
    /// A candidate has this long to show that it knows the user.
    private static let proofTime = Duration.seconds(15)

    private let user: UserID
    private let token: CurrentToken
    private let router: NodeRouter
    private let connection: ClientConnection
    private let loop: any EventLoop
    private var list: NodeList
    /// Surveys follow trouble closely, and become rare while nothing happens.
    private var backoff: Backoff
    private var rest: Task<Bool, Never>?
    /// The socket is between two nodes because the scout has moved it. That is no trouble: a home
    /// that refuses sockets would otherwise be tried every few seconds for ever.
    private var isMoving = false

    init(
        given: [ServerAddress], user: UserID, token: CurrentToken, router: NodeRouter,
        connection: ClientConnection, on loop: any EventLoop, seed: UInt64
    ) {
        list = NodeList(given: given)
        self.user = user
        self.token = token
        self.router = router
        self.connection = connection
        self.loop = loop
        backoff = Backoff(base: .seconds(2), cap: .seconds(300), jitter: 0.5, seed: seed)
    }

    /// Opens the first socket, and keeps looking for nodes until `news` says that it has stopped.
    func start(_ signedIn: SignedIn, news: AsyncStream<News>) async {
        list.hear(websocketURL: signedIn.directions.websocketURL, nodes: signedIn.directions.nodes)
        _ = await connection.move(to: router.current)
        let wait = Task { [loop] in await loop.pause(Self.firstWait) }
        let surveys = Task {
            await explore()
            wait.cancel()
            while await awaitSurvey() { await survey() }
        }
        Task {
            for await item in news {
                if item == .stopped { break }
                await hear(item)
            }
            surveys.cancel()
            rest?.cancel()
        }
        _ = await wait.value
        connection.start()
    }

    private func hear(_ news: News) async {
        if !isMoving {
            backoff.reset()
            rest?.cancel()
        }
        guard news == .connected else { return }
        isMoving = false
        if let link = await connection.link() { await router.prefer(link.address) }
    }

    /// Returns false when the client has stopped.
    private func awaitSurvey() async -> Bool {
        guard !Task.isCancelled else { return false }
        let task = Task { [loop, time = backoff.next()] in await loop.pause(time) }
        rest = task
        // After trouble a short random pause remains, since all clients of a node have it at once.
        if await !task.value { await loop.pause(backoff.next()) }
        return !Task.isCancelled
    }

    private func survey() async {
        if let me = try? await APIClient(router, .binary).send(
            ProfileCalls.getMe(), token: token.value)
        {
            list.hear(websocketURL: me.directions.websocketURL, nodes: me.directions.nodes)
        }
        await explore()
    }

    /// Tries all candidates at once, and goes home as soon as that address is usable.
    private func explore() async {
        await publish()
        let (home, candidates) = (list.home, list.candidates)
        await withTaskGroup { group in
            for address in candidates where address != home {
                group.addTask { await self.examine(address) }
            }
            guard let home else { return }
            if candidates.contains(home) { await examine(home) }
            if list.addresses.contains(home) { await go(to: home) }
        }
    }

    private func examine(_ address: ServerAddress) async {
        guard await router.isReady(address) else { return }
        let me = ProfileCalls.getMe()
        let call = HTTPCall(me, token: token.value, .binary)
        guard let reply = try? await router.ask(call, at: address, within: Self.proofTime).get(),
            reply.status == 200, (try? me.decode(reply.body, .binary))?.user.id == user
        else { return }
        list.admit(address)
        await publish()
    }

    private func publish() async {
        connection.use(list.addresses)
        await router.use(list.addresses)
    }

    private func go(to home: ServerAddress) async {
        let places = await [connection.link()?.address, router.current]
        guard places != [home, home], await router.isReady(home) else { return }
        await router.prefer(home)
        isMoving = true
        if await !connection.move(to: home) { isMoving = false }
    }
}

extension NodeScout.News {
    /// Nil for an event that says nothing about nodes.
    init?(_ event: ClientEvent) {
        switch event {
        case .connected: self = .connected
        case .disconnected: self = .trouble
        case .stopped, .tokenExpired: self = .stopped
        default: return nil
        }
    }
}
