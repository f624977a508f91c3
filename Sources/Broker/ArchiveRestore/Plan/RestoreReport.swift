import ArchiveFormat
import ClusterMetadata
import DisplayText
package import Environment

/// Tells to which point a restore goes back, and what it drops.
package struct RestoreReport {
    let plan: [PlannedTopic]
    let inventory: ArchiveInventory
    let isLatest: Bool
    let report: (String) -> Void

    func show(restoresAll: Bool, at now: WallTime) {
        let new = plan.filter { $0.state == .new && $0.usesArchive }
        for time in Set(new.compactMap(\.restore.point?.takenAt)).sorted() {
            report("recovery point: \(Self.describe(time: time, at: now))")
        }
        let whole = new.filter { $0.restore.point == nil }.map { $0.name.plain() }
        if !whole.isEmpty {
            let names = whole.prefix(5).joined(separator: ", ") + (whole.count > 5 ? " and \(whole.count - 5) more" : "")
            report(
                "\(isLatest ? "--latest ignores the" : "there is no") recovery point for \(names): "
                    + "transactions may be incomplete, and groups may be past records whose output is lost")
        }
        for topic in new { showLosses(of: topic) }
        if new.contains(where: { $0.restore.parts.contains { $0.cut != nil } }) {
            report("--latest would keep those records, but transactions could then be incomplete")
        }
        if !new.isEmpty {
            report("restart all clients: the topics get new ids, and producer ids and transactional ids are not restored")
            report("a group that had no offset in a topic at the recovery point starts there as a new group does")
        }
        guard restoresAll else { return }
        report("the archive has no delegation tokens, no passwords in settings, and no settings of single nodes or from their files")
        let chosen = Set(plan.map(\.restore.entry.topic.id))
        for entry in inventory.entries where entry.topic.isArchived && !chosen.contains(entry.topic.id) {
            let why = entry.standing == .deleted ? "it was deleted" : "another topic has its name"
            report(
                "\(entry.topic.name.plain()) with the id \(entry.topic.id) is left out, because \(why). To restore it, name its id")
        }
    }

    private func showLosses(of topic: PlannedTopic) {
        for gap in topic.gaps { report(gap) }
        for part in topic.restore.parts {
            let name = "\(topic.restore.entry.topic.name.plain())-\(part.history.place.partition)"
            if part.skipped > 0 { report("\(name): skipping the gaps drops \(part.skipped) further offsets") }
            if let cut = part.cut {
                report(
                    "\(name): offsets \(cut) to \(part.history.endOffset - 1) are dropped, "
                        + "from the first transaction that committed after the recovery point")
            }
            let listed = topic.restore.entry.listed[part.history.place.partition] ?? []
            if part.cut == nil, part.missing.isEmpty, let end = listed.map(\.endOffset).max(), end > part.history.endOffset {
                report(
                    "\(name): offsets \(part.history.endOffset) to \(end - 1) are dropped, "
                        + "because the manifest does not name their objects")
            }
            if !part.history.hasManifest, !topic.restore.entry.isUndescribed {
                report("\(name) has no manifest, so it gets the \(part.history.objects.count) objects that the store lists")
            }
        }
    }

    /// For example `2026-03-01T12:00:00Z, 4 min ago`.
    package static func describe(time milliseconds: Int64, at now: WallTime) -> String {
        let time = max(0, milliseconds)
        let seconds = max(0, now.milliseconds - time) / 1000
        let age =
            switch seconds {
            case ..<120: "\(seconds) s"
            case ..<7200: "\(seconds / 60) min"
            case ..<172_800: "\(seconds / 3600) h"
            default: "\(seconds / 86_400) days"
            }
        return "\(LogTime.text(seconds: Int(time / 1000))), \(age) ago"
    }
}
