// What the node sends, as Sources/WebConsole makes it. Only the check of types reads this file.

type Query = Record<string, string | number | undefined>;
type Fields = Record<string, string>;
type Attributes = Record<string, string | number | boolean | undefined | ((event: Event) => unknown)>;
interface Shape { tag: string; attributes: Attributes; children: (Shape | string)[] }
type Content = Shape | string | number | false | undefined | Content[];
interface Column<Row> { head: string; cell: (row: Row) => Content; isNumber?: boolean }
/** `isJoined`: a line leads to it, however long ago the sample before it was. */
interface Sample { at: number; value: number; isJoined?: boolean }

/** A module that shows a page. `note` hears each new state once; `view` may be called at any time. */
interface PageModule {
  view(data: never, query: Fields, welcome: Welcome): Content;
  note?(data: never, query: Fields): void;
}

interface Welcome {
  isAdmitted: boolean; isLoggedIn: boolean; asksForToken: boolean; mechanisms: string[];
  user?: string; readOnly?: string; node?: number; version?: string; hasRights?: boolean;
}
interface Paging { size: number; total: number; page: number }
interface Setting { name: string; value?: string; source: number }
interface Place { topic: string; partition: number }
interface Replicas { leader?: number; replicas: number[]; missing: number[] }

interface ClusterNode {
  id: number; address: string; rack?: string; isController: boolean; leads?: number; replicas: number; inSync: number; problem?: string;
  release?: string; state: string; certificates: { endsOn: string }[]; memory: { kind: string; bytes: number; bytesMax: number }[];
}
interface HealthProblem { severity: string; text: string; remedy: string }
interface Disk { node: number; totalBytes: number; freeBytes: number; recordBytes: number }
interface ClusterPage {
  report: { clusterID?: string; nodes: ClusterNode[]; topics: number; partitions: number; featureLevel?: number; problems: HealthProblem[]; note?: string };
  isWell: boolean; isComplete: boolean; findings: { what: string; advice: string }[]; disks: Disk[];
  lacking: { what: string; place: Place & Replicas }[]; paging: Paging;
}
interface NodePage { leads: { topic: string; partitions: number[] }[]; paging: Paging; settings?: Setting[] }

interface TopicRow { name: string; partitions: number; replicas: number; lacking: number; records?: number; end?: number; bytes?: number }
interface TopicsPage { topics: TopicRow[]; paging: Paging }
interface TopicPartition extends Replicas { partition: number; start?: number; end?: number; bytes?: number }
interface TopicPage {
  topic: TopicRow; may: string[]; partitions?: TopicPartition[]; paging?: Paging; settings?: Setting[]; groups?: GroupsPage; records?: RecordsPage;
}
interface Bytes { size: number; base64: string; decoded?: { json: string; isTruncated: boolean; format: string; schema?: string }; problem?: string }
interface FoundRecord {
  partition: number; offset: number; timestamp: number; key?: Bytes; value?: Bytes;
  headers: { name: Bytes; value?: Bytes }[]; headerCount: number; transaction?: "committed" | "aborted" | "open" | "unknown";
}
interface RecordsPage { records: FoundRecord[]; next?: number[]; searched: number; undecoded: number; undecodedReason?: string; notes: string[] }

/** `lagIsEstimate`: it counts partitions without a commit from their start. `ageIsPartial`: an older unread record may exist. */
interface Lag { lag?: number; lagIsEstimate?: boolean; ageMs?: number; ageIsPartial?: boolean }
interface GroupRow extends Lag { name: string; state: string; type: string; topics?: string[]; members?: number }
interface GroupsPage { groups: GroupRow[]; paging: Paging; states: Record<string, number>; ageMs: number; topic?: string }
interface Member { id: string; instance?: string; client: string; host: string; type?: string; isAway: boolean }
interface PartitionLag extends Place, Lag {
  committed?: number; logStart?: number; logEnd?: number; lost?: number; member?: string; revoking?: boolean; nextMember?: string;
}
interface HeldBack extends Place { offset: number; producer: number; transaction?: string; openForMs?: number }
interface Rebalance {
  type: string; generation?: number; begunAtMilliseconds: number; causes: { words: string }[]; joinMilliseconds: number; lastToJoin?: string;
  syncMilliseconds?: number; members: number; waitsFor?: string[];
}
interface GroupPage extends Lag {
  state: string; type: string; protocolType: string; assignor: string; generation?: number; coordinator: number; members: Member[];
  partitions: PartitionLag[]; heldBack: HeldBack[]; rebalances: Rebalance[]; advice: string[]; may: string[];
}
interface PlannedOffset extends Place { committed?: number; new: number; note?: string }
interface HistoryEntry { id: number; kind: string; isEvent: boolean; atMs: number; summary: string; author?: string }
interface OffsetHistoryPage { entries: HistoryEntry[]; paging: Paging; retentionMs: number; hasOffsets: boolean; isReadOnly: boolean }
interface PastLag { agoMs: number; lag: number }

interface Transaction { id: string; state: string; producer: number; timeoutMs: number; startedAtMs?: number; openForMs?: number; partitions: string[] }
interface TransactionsPage { open: Transaction[]; paging: Paging; heldBack: HeldBack[] }
interface AccessPage {
  users?: { name: string; mechanisms: string[] }[];
  rules?: { principal: string; allows: boolean; operation: string; resource: string; host: string }[];
  paging: Paging;
}
