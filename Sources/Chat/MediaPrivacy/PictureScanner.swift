/// Finds Exif data and XMP properties by their signatures, in JPEG, HEIC, AVIF, WebP and TIFF.
///
/// Following each container would need a parser for each, and could not stream: some phones write
/// the index of a HEIC file after its data. A search also finds the metadata of embedded pictures.
/// Nothing is changed unless ten or more bytes match, which compressed pixels never do by accident.
struct PictureScanner {
    /// Real files have a few Exif headers. Each costs some work, so a crafted file gets no more.
    var headersLeft = 256
    /// Phones put a video into a "motion photo", before the picture's data or behind it. Nothing in
    /// the video says where it ends, so the search goes on while its boxes are walked.
    var moviesLeft = 8
    /// Each with the distance from the window's start to its next box.
    var movies: [(walker: MovieWalker, distance: UInt64)] = []

    /// Erases locations, and moves the window's start up to `end`.
    mutating func scan(_ window: inout Window, until end: Int) {
        while window.start < end {
            let start = window.start
            let nextBox = movies.map(\.distance).min() ?? .max
            let stop = start + Int(min(nextBox, UInt64(end - start)))
            let isMovieNext = search(&window, until: stop)
            advanceMovies(by: window.start - start)
            if isMovieNext {
                moviesLeft -= 1
                movies.append((MovieWalker(), 0))
            }
            guard window.start < end else { return }
            movies = movies.compactMap { movie in
                guard movie.distance == 0 else { return movie }
                var walker = movie.walker
                return walker.step(&window).map { (walker, $0) }
            }
            if isMovieNext {
                // Otherwise the search would find the same video again.
                window.start += 1
                advanceMovies(by: 1)
            }
        }
    }

    /// The search leaps over the head of an Exif segment, inside which no real box starts.
    private mutating func advanceMovies(by count: Int) {
        movies.removeAll { $0.distance < count }
        for index in movies.indices { movies[index].distance -= UInt64(count) }
    }

    /// Moves the window's start up to `end`. True when it stops earlier, at a video.
    private mutating func search(_ window: inout Window, until end: Int) -> Bool {
        while window.start < end {
            switch window.bytes[window.start] {
            case 0xFF where window.byte(at: 1) == 0xE1:
                guard headersLeft > 0, window.has("Exif\0\0", at: 4) else { break }
                headersLeft -= 1
                // A JPEG segment has a length, so a wrong offset in it cannot reach the picture.
                window.edit((window.number(2, at: 2) ?? 0) - 8, at: 10, Exif.eraseLocation)
                window.start += 10
            case UInt8(ascii: "I"), UInt8(ascii: "M"):
                guard headersLeft > 0, Exif.isHeader(window) else { break }
                headersLeft -= 1
                Exif.eraseLocation(&window)
            case UInt8(ascii: ":"):
                Coordinates.eraseProperty(&window)
            case 0 where moviesLeft > 0 && window.byte(at: 4) == UInt8(ascii: "f"):
                if window.has("\0\0\0", at: 0), MovieWalker.isMovie(window) { return true }
            default: break
            }
            window.start += 1
        }
        return false
    }

    /// Erases the locations in a block of metadata.
    static func eraseLocations(_ block: inout Window) {
        var scanner = PictureScanner(headersLeft: 1, moviesLeft: 0)
        scanner.scan(&block, until: block.bytes.count)
    }
}
