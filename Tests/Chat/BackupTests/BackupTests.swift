import Backup
import Bytes
import ChatEngine
import ChatModel
import Fuzz
import Simulation
import TestSupport
import Testing

@Suite struct BackupTests {
    private let disk = SimulatedFileSystem(seed: 1)

    @Test func aSecondBackupWritesOnlyWhatHasChanged() throws {
        let repository = try Repository.on(disk)
        var source = Source(messages: 20_000, fileSizes: [0, 10, 100_000])
        let (first, before) = (try source.backUp(to: repository), source)
        source.texts.append("new")
        let second = try source.backUp(to: repository)
        #expect(second.writtenBytes < first.writtenBytes / 4)
        #expect(try before.isRestored(from: repository, #require(first.name)))
        #expect(try source.isRestored(from: repository, #require(second.name)))
    }

    @Test func aFileThatIsDeletedMeanwhileMakesItBeginAgain() throws {
        let repository = try Repository.on(disk)
        var source = Source(messages: 3, fileSizes: [10, 20])
        let run = try source.backUp(to: repository) { request, source in
            guard case .piece(let blob, _) = request, source.files[blob]?.count == 20 else {
                return
            }
            (source.files[blob], source.texts[1]) = (nil, nil)
        }
        #expect(
            try source.files.count == 1 && source.isRestored(from: repository, #require(run.name)))
    }

    @Test func otherBytesForAFileAreNoBackup() throws {
        let repository = try Repository.on(disk)
        var source = Source(messages: 1, fileSizes: [10])
        #expect(throws: BackupError.self) {
            try source.backUp(to: repository) { request, source in
                if case .piece(let blob, _) = request { source.files[blob]?[0] ^= 1 }
            }
        }
        #expect(try repository.backups().isEmpty)
    }

    @Test func aPowerCutAtAnyPointLeavesOnlyWholeBackups() throws {
        for point in 1... {
            let disk = SimulatedFileSystem(seed: UInt64(point))
            var source = Source(messages: 3, fileSizes: [10])
            let repository = try Repository.on(disk)
            try source.backUp(to: repository)
            source = Source(messages: 4, fileSizes: [10, 20])
            disk.plan(CrashPlan(index: disk.operationCount + point, moment: .before, seed: 1))
            let isThrough =
                (try? source.backUp(to: repository)) != nil
                && (try? repository.delete(Keeping.newest(1).surplus(of: repository.entries())))
                    != nil
            disk.crash(seed: UInt64(point))
            disk.restart()
            let again = try Repository.on(disk)
            #expect(try !again.backups().isEmpty && again.faults() == [], "point \(point)")
            let name = try #require(try source.backUp(to: again).name)
            #expect(try source.isRestored(from: again, name), "point \(point)")
            if isThrough { return #expect(point > 10) }
        }
    }

    @Test(arguments: [nil, "open sesame"])
    func damageInAnyObjectIsFoundAndMendedByTheNextBackup(passphrase: String?) throws {
        let repository = try Repository.on(disk, passphrase: passphrase)
        var source = Source(messages: 3, fileSizes: [10, 20])
        try source.backUp(to: repository)
        let objects = disk.paths.filter { $0.contains("/rows/") || $0.contains("/files/") }
        #expect(objects.count == 3)
        for path in objects {
            disk.flipBit(path, offset: 5, bit: 1)
            #expect(try !repository.faults(isDiscarding: true).isEmpty, "\(path)")
            try source.backUp(to: repository)
            #expect(try repository.faults() == [], "\(path)")
        }
    }

    @Test func encryptedBackupsShowNothingAndNeedTheirPassphrase() throws {
        let repository = try Repository.on(disk, passphrase: "open sesame")
        var source = Source(messages: 1)
        try source.backUp(to: repository)
        #expect(!disk.paths.contains { disk.contents($0)?.firstRange(of: "canary".utf8) != nil })
        for wrong in [nil, "Open sesame"] {
            #expect(throws: BackupError.self) {
                try Repository.on(disk, passphrase: wrong, isWriting: false)
            }
        }
        disk.flipBit("/b/FORMAT", offset: 12, bit: 1)
        #expect(try Repository.on(disk, passphrase: "open sesame", isWriting: false).faults() == [])
    }

    @Test func erasuresAreKnownUpToTheFirstListThatIsLost() throws {
        let repository = try Repository.on(disk)
        var source = Source(messages: 3)
        let first = try source.backUp(to: repository)
        let (name, manifest) = (try #require(first.name), try #require(first.manifest))
        for place in 0..<2 {
            source.origin.atMs += 1_000
            source.texts[place] = nil
            try source.backUp(to: repository)
        }
        let known = try repository.erasures(after: name, manifest)
        #expect(known.knownUntilMs == source.origin.atMs && known.erasures != Erasures())
        try disk.unlink("/b/erasures/000002")
        let rest = try repository.erasures(after: name, manifest)
        #expect(rest.knownUntilMs == manifest.origin.atMs && rest.erasures == known.erasures)
    }

    @Test func aServerThatLostItsDataPushesNoBackupOut() throws {
        let repository = try Repository.on(disk)
        var source = Source(messages: 3)
        try source.backUp(to: repository)
        source.origin.key.reverse()
        #expect(throws: BackupError.self) { try source.backUp(to: repository) }
    }

    @Test func aDirectoryWithOtherFilesIsRefused() throws {
        try disk.makeDirectory("/b/files")
        #expect(throws: BackupError.self) { try Repository.on(disk) }
    }

    @Test func objectsHaveTheirGoldenBytes() throws {
        let repository = try Repository.on(disk)
        var source = Source(messages: 2, fileSizes: [3])
        try source.backUp(to: repository)
        source.texts[0] = nil
        try source.backUp(to: repository)
        let lines = disk.paths.sorted().filter { $0 != "/b/LOCK" }.map {
            "\($0.dropFirst(3)) \(Hex.encode(disk.contents($0) ?? []))\n"
        }
        try Golden.check("objects.txt", Array(lines.joined().utf8))
    }

    @Test func callsAreWhatTheyAreWrittenAs() {
        for seed in FuzzTarget.operatorCall.seeds {
            #expect(FuzzTarget.operatorCall.run(seed) == .accepted)
        }
    }
}
