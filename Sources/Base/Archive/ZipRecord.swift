/// The numbers of PKWARE's APPNOTE.TXT that reader and writer share.
enum ZipRecord {
    static let localHeader: UInt32 = 0x0403_4B50
    static let dataDescriptor: UInt32 = 0x0807_4B50
    static let directoryEntry: UInt32 = 0x0201_4B50
    static let end: UInt32 = 0x0605_4B50
    static let end64: UInt32 = 0x0606_4B50
    static let end64Locator: UInt32 = 0x0706_4B50

    static let zip64Field: UInt16 = 0x0001
    static let timestampField: UInt16 = 0x5455
    static let unicodePathField: UInt16 = 0x7075

    /// A field of 32 bits with this value has its real value in a zip64 record.
    static let overflow: UInt64 = 0xFFFF_FFFF
}
