// Made by schema-compiler from Schemas/Peers/Greeting.schema. Do not edit: change the schema and run it again.

import Environment
import KafkaProtocol
import Replication

extension PeerGreeting: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let oldest = try Int16(from: &reader, version: version)
        let newest = try Int16(from: &reader, version: version)
        let lane = try PeerFrame.Lane(from: &reader, version: version)
        let link = try UInt64(from: &reader, version: version)
        let to = try NodeID(from: &reader, version: version)
        let introduction = try PeerIntroduction(from: &reader, version: version)
        let refusal = try String(from: &reader, version: version)
        let levels = try PeerFeatures(from: &reader, version: version)
        self.init(
            oldest: oldest, newest: newest, lane: lane, link: link, to: to, introduction: introduction, refusal: refusal, levels: levels)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.oldest.write(to: &writer, version: version)
        self.newest.write(to: &writer, version: version)
        self.lane.write(to: &writer, version: version)
        self.link.write(to: &writer, version: version)
        self.to.write(to: &writer, version: version)
        self.introduction.write(to: &writer, version: version)
        self.refusal.write(to: &writer, version: version)
        self.levels.write(to: &writer, version: version)
    }
}

extension PeerIntroduction: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let voter = try VoterID(from: &reader, version: version)
        let cluster = try UInt64(from: &reader, version: version)
        let founders = try [VoterID](from: &reader, version: version)
        self.init(voter: voter, cluster: cluster, founders: founders)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.voter.write(to: &writer, version: version)
        self.cluster.write(to: &writer, version: version)
        self.founders.write(to: &writer, version: version)
    }
}

extension FeatureLevel: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let rawValue = try Int16(from: &reader, version: version)
        self.init(rawValue)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.rawValue.write(to: &writer, version: version)
    }
}

extension PeerFeatures: PeerCoded {
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        let level = try FeatureLevel(from: &reader, version: version)
        let oldest = try FeatureLevel(from: &reader, version: version)
        let newest = try FeatureLevel(from: &reader, version: version)
        self.init(level: level, oldest: oldest, newest: newest)
    }

    func write(to writer: inout WireWriter, version: Int16) {
        self.level.write(to: &writer, version: version)
        self.oldest.write(to: &writer, version: version)
        self.newest.write(to: &writer, version: version)
    }
}
