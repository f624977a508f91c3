/// Serves the classic group protocol for one shard: JoinGroup, SyncGroup, Heartbeat and LeaveGroup, with one file for each in `Requests/`.
///
/// A request that has to wait is parked on its member, and a later decision responds to it.
package final class ClassicProtocol {
    package let liveness: MemberLiveness
    let state: GroupShardState
    let table: ClassicGroupTable
    let rebalancer: Rebalancer
    let admission: JoinAdmission
    let reporter: ClassicReporter

    init(state: GroupShardState) {
        let table = ClassicGroupTable(state: state)
        let rebalancer = Rebalancer(state: state, table: table)
        self.state = state
        self.table = table
        self.rebalancer = rebalancer
        liveness = MemberLiveness(state: state, table: table, rebalancer: rebalancer)
        admission = JoinAdmission(state: state, table: table)
        reporter = ClassicReporter(state: state, table: table)
    }
}
