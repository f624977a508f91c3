// Made by schema-compiler from Schemas/Peers/Calls/Controller.schema. Do not edit: change the schema and run it again.

package import ClusterMetadata
package import Coordination
import NIOCore

extension ControllerRequest: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 1:
            let version = try UInt64(from: &reader)
            let commands = try [ByteBuffer](from: &reader)
            self = .propose(version: version, commands: commands)
        case 2:
            self = .confirm
        case let number: throw EntryCodingError(unknownKind: number, of: "a controller request")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .propose(let version, let commands):
            writer.int(UInt8(1))
            version.write(to: &writer)
            commands.write(to: &writer)
        case .confirm:
            writer.int(UInt8(2))
        }
    }
}

extension ControllerResponse: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let outcome = try ControllerResponse.Outcome(from: &reader)
        let version = try UInt64(from: &reader)
        self.init(outcome, version: version)
    }

    package func write(to writer: inout EntryWriter) {
        self.outcome.write(to: &writer)
        self.version.write(to: &writer)
    }
}

extension ControllerResponse.Outcome: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 1:
            self = .stands
        case 2:
            self = .notController
        case 3:
            self = .diskFull
        case 4:
            self = .overloaded
        case 5:
            self = .unreadable
        case let number: throw EntryCodingError(unknownKind: number, of: "a controller response")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .stands:
            writer.int(UInt8(1))
        case .notController:
            writer.int(UInt8(2))
        case .diskFull:
            writer.int(UInt8(3))
        case .overloaded:
            writer.int(UInt8(4))
        case .unreadable:
            writer.int(UInt8(5))
        }
    }
}
