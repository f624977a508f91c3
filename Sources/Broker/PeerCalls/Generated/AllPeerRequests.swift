// Made by schema-compiler from Schemas/Peers/Calls. Do not edit: change the schemas and run it again.

/// Every call and notification, in order of kind.
package let allPeerRequests: [any PeerRequest.Type] = [
    LogEndsCall.self,  // 128
    RecordTimesCall.self,  // 129
    ProbeAddressesCall.self,  // 130
    MemberReportsCall.self,  // 131
    RefoundGroup.self,  // 132
    LaggingReplicasReport.self,  // 133
    LedGroupsCall.self,  // 134
    CompactedOffsetsReport.self,  // 135
    LeaveGroupCall.self,  // 136
    WriteMarkerCall.self,  // 137
    JoinTransactionCall.self,  // 138
    OpenTransactionCall.self,  // 139
    ClientTracesCall.self,  // 140
    PendingParticipantsCall.self,  // 141
    HighestTermsCall.self,  // 142
    ListGroupsCall.self,  // 143
    ListTransactionsCall.self,  // 144
    AbortTransactionsCall.self,  // 146
    FutureEpochReport.self,  // 147
    WriteMarkersCall.self,  // 148
    DiskReport.self,  // 150
    RepairCall.self,  // 151
    FitnessReport.self,  // 155
    LinkReport.self,  // 156
    DiskSpaceReport.self,  // 157
    ReplicaSizesCall.self,  // 158
    EndpointsCall.self,  // 160
    ClockProbe.self,  // 161
    ClockReport.self,  // 162
    MemberAddresses.self,  // 165
    RecoveryStepCall.self,  // 170
    RecoveryOffsetsCall.self,  // 171
    ArchiveFlushCall.self,  // 180
    SoleOwnerCall.self,  // 181
    RegistryFetchCall.self,  // 190
    RegistryWriteCall.self,  // 191
    RegistryChangeReport.self,  // 192
    HistoryReport.self,  // 200
    ReplicaHistoriesCall.self,  // 201
    SalvagedEntriesCall.self,  // 202
    ShareStateCall.self,  // 210
    DeadLettersCall.self,  // 211
    ShareStatesCall.self,  // 213
    DeadLetterSearchCall.self,  // 214
    PauseMemberCall.self,  // 215
    MirrorAdminCall.self,  // 220
    PartitionProgressCall.self,  // 221
    GroupArrivalCall.self,  // 222
    LinkGroupsCall.self,  // 223
    LowerOffsetsCall.self,  // 224
    AdoptTransactionsCall.self,  // 225
    GroupChangesCall.self,  // 230
]
