// What the node sends, as Sources/Program/WebConsole makes it. Only the check of types reads this file.

type Query = Record<string, string | number | undefined>;
type Fields = Record<string, string>;
type Attributes = Record<string, string | number | boolean | undefined | ((event: Event) => unknown)>;
interface Shape { tag: string; attributes: Attributes; children: (Shape | string)[] }
type Content = Shape | string | number | false | undefined | Content[];
interface Column<Row> {
  head: string; cell: (row: Row) => Content; isNumber?: boolean; isAction?: boolean;
  /** It is sorted by a number that it does not show as one. */
  isCounted?: boolean;
  /** On a phone it has a line of its own. */
  isWide?: boolean;
  /** Its name in the address, if the list can be sorted by it; and its value, if the browser sorts. */
  sort?: string; by?: (row: Row) => string | number | undefined;
}
/** `order` is a column's name, after a minus if descending. The keys are those of the order and of the page's number in the address. */
interface Sorting { order: string; orderKey: string; pageKey: string }
/** `isJoined`: a line leads to it, however long ago the sample before it was. */
interface Sample { at: number; value: number; isJoined?: boolean }

/** The steps of a change that is previewed. `verb` is the label of the button that confirms it. */
interface Previewed<Plan> {
  fields(): Content; load(fields: Fields): Promise<Plan>; describe(plan: Plan): Content; verb(plan: Plan): string;
  /** False for a plan that is shown, but cannot be carried out. */
  isAllowed?(plan: Plan): boolean;
  apply(plan: Plan, fields: Fields): Promise<string>;
}

/** A module that shows a page. `note` hears each new state once; `view` may be called at any time. */
interface PageModule {
  view(data: never, query: Fields, welcome: Welcome): Content;
  note?(data: never, query: Fields): void;
}

interface Welcome {
  isAdmitted: boolean; isLoggedIn: boolean; asksForToken: boolean; mechanisms: string[];
  user?: string; readOnly?: string; node?: number; version?: string; enforcesRules?: boolean;
}
interface Paging { size: number; total: number; page: number; sort: string }
interface Setting { name: string; value?: string; source: number; meaning?: string; allowed?: string; hasEffect: boolean }
interface Place { topic: string; partition: number }
interface Replicas { leader?: number; replicas: number[]; missing: number[] }

interface ClusterNode {
  id: number; address: string; rack?: string; isController: boolean; isVoter?: boolean; leads?: number; storedBytes?: number; replicas: number; inSync: number; problem?: string;
  release?: string; state: string; certificates: { endsOn: string }[]; memory: { kind: string; bytes: number; bytesMax: number }[];
}
interface HealthProblem { kind: string; severity: string; text: string; remedy: string }
interface Disk { node: number; totalBytes: number; freeBytes: number }
interface Move { place: Place & { from: number[]; to: number[]; reason: string }; bytesLeft?: number }
interface ClusterPage {
  report: { clusterID?: string; nodes: ClusterNode[]; topics: number; partitions: number; featureLevel?: number; problems: HealthProblem[]; nodesThatMayStop: number[]; note?: string;
    survives?: { nodes: number; rack?: boolean; weakest: string }; advice?: string; balanceMode?: string };
  moves: Move[]; moveCount: number;
  isWell: boolean; isComplete: boolean; findings: { what: string; advice: string }[]; disks: Disk[];
  lacking: { what: string; place: Place & Replicas }[]; paging: Paging;
}
interface Rate { records: number; bytes?: number }
interface ActivityPage {
  rate?: Rate; storedBytes?: number; busiest: { name: string; rate: Rate }[]; groupCount: number; lagging: GroupRow[]; notes: string[];
}
interface NodePage { leads: { topic: string; partitions: number[] }[]; paging: Paging; settings?: Setting[] }

interface TopicRow {
  name: string; partitions: number; replicas: number; lacking: number; records?: number; end?: number; bytes?: number;
  rate?: Rate; policy?: string; groups?: string[]; groupCount?: number;
}
interface RecordDeletion { topic: string; topicID: string; partitions: (Place & { start: number; end: number; before: number })[] }
interface TopicsPage { topics: TopicRow[]; paging: Paging }
interface TopicPartition extends Replicas { partition: number; start?: number; end?: number; bytes?: number; rate?: Rate }
interface TopicPage {
  topic: TopicRow; may: string[]; partitions?: TopicPartition[]; paging?: Paging; settings?: Setting[]; groups?: GroupsPage; records?: RecordsPage;
  schemas?: SchemasPage;
}
interface SubjectRow { name: string; versions: number[]; compatibility?: string; topic?: string; type?: string; id?: number }
interface SchemasPage { isServed: boolean; subjects: SubjectRow[]; paging: Paging }
interface SchemaVersion { number: number; id: number; references: { name: string; subject: string; version: number }[] }
interface SubjectPage { subject: SubjectRow; shown: SchemaVersion; other?: SchemaVersion; lines: { old?: string; new?: string }[] }
interface SchemaDraft { type: string; schema: string; references: string[] }
interface SchemaPreview { verdict: { subject: string; compatible: boolean; compatibility?: string; messages: string[] }; latest?: number; existing?: number }
interface TopicSubjects { hasRegistry: boolean; subjects: string[] }
interface Bytes {
  size: number; base64: string; decoded?: { json: string; isTruncated: boolean; format: string; schema?: string; hash?: string }; problem?: string;
}
interface FoundRecord {
  partition: number; offset: number; timestamp: number; key?: Bytes; value?: Bytes;
  headers: { name: Bytes; value?: Bytes }[]; headerCount: number; transaction?: "committed" | "aborted" | "open" | "unknown";
}
interface RecordsPage { records: FoundRecord[]; next?: number[]; searched: number; undecoded: number; undecodedReason?: string; notes: string[] }

/** `lagIsEstimate`: it counts partitions without a commit from their start. `ageIsPartial`: an older unread record may exist. */
interface Lag { lag?: number; lagIsEstimate?: boolean; ageMs?: number; ageIsPartial?: boolean }
interface GroupRow extends Lag { name: string; state: string; type: string; topics?: string[]; members?: number }
interface GroupsPage { groups: GroupRow[]; paging: Paging; states: Record<string, number>; ageMs: number; topic?: string }
interface Tasks { active: string[]; standby: string[]; warmup: string[] }
interface Member {
  id: string; instance?: string; client: string; host: string; type?: string; isAway: boolean;
  streams?: { process: string; endpoint?: string; tasks: Tasks; targetTasks: Tasks };
}
interface Subtopology { id: string; sourceTopics: string[]; repartitionSourceTopics: string[]; repartitionSinkTopics: string[]; changelogTopics: string[] }
interface PartitionLag extends Place, Lag {
  committed?: number; logStart?: number; logEnd?: number; lost?: number; member?: string; revoking?: boolean; unavailable?: boolean; nextMember?: string;
}
interface HeldBack extends Place { offset: number; producer: number; transaction?: string; openForMs?: number }
interface Rebalance {
  type: string; generation?: number; begunAtMilliseconds: number; causes: { words: string }[]; joinMilliseconds: number; lastToJoin?: string;
  syncMilliseconds?: number; members: number; waitsFor?: string[];
}
interface GroupPage extends Lag {
  state: string; type: "classic" | "consumer" | "streams"; protocolType: string; assignor: string; generation?: number; coordinator: number; members: Member[];
  partitions: PartitionLag[]; heldBack: HeldBack[]; rebalances: Rebalance[]; advice: string[]; may: string[]; subtopologies?: Subtopology[];
}
interface UnfinishedRange { firstOffset: number; lastOffset: number; state: string; deliveryCount: number; member?: string; dueAtMs?: number; blockedBy?: number }
interface QueuePartition extends Place, Lag {
  startOffset?: number; acquired: number; waiting: number; failed: number; deadLetterError?: string; unfinished?: UnfinishedRange[]; error?: string;
}
interface QueuePage extends Lag {
  state: string; type: "share"; coordinator: number; members: Member[]; partitions: QueuePartition[]; settings?: Fields; may: string[];
}
interface RedriveTally { deadLetterTopic: string; redriven: number; unfinished: number; notFailed: number; expired: number; rejected: number; hasMore: boolean }
interface PlannedOffset extends Place { committed?: number; new: number; note?: string }
interface HistoryEntry { id: number; kind: string; isEvent: boolean; atMs: number; summary: string; author?: string }
interface OffsetHistoryPage { entries: HistoryEntry[]; paging: Paging; retentionMs: number; hasOffsets: boolean }
interface PastLag { agoMs: number; lag: number }

interface Transaction { id: string; state: string; producer: number; timeoutMs: number; startedAtMs?: number; openForMs?: number; partitions: string[] }
interface TransactionsPage { open: Transaction[]; paging: Paging; heldBack: HeldBack[] }
interface Rule { principal: string; allows: boolean; operation: string; type: string; name: string; isPrefix: boolean; host: string }
interface RuleRow { rule: Rule; resource: string }
interface QuotaRow { entity: { parts: { type: string; name?: string }[] }; name: string; values: Record<string, number | undefined> }
interface User { name: string; mechanisms: string[] }
interface AccessPage {
  users?: User[]; rules?: RuleRow[]; quotas?: QuotaRow[]; paging?: Paging; refusal?: string; mayChange: boolean;
  operations?: Record<string, string[]>;
}

interface MirrorLag { lagRecords: number; lagMilliseconds: number }
interface MirrorPartition extends MirrorLag { partition: number; endOffset: number; sourceEndOffset: number; promotionOffset: number; problem: string }
interface MirrorTopic extends MirrorLag { name: string; state: string; partitionCount: number; partitions: MirrorPartition[] }
interface MirrorLink {
  name: string; state: string; bootstrap: string[]; sourceError: string; forwardsWrites: boolean; bytesPerSecond: number; topics: MirrorTopic[];
  groups: { name: string; state: string; detail: string; sourceMembers: string[] }[];
  findings: { severity: "blocker" | "warning" | "note"; text: string; remedy: string }[];
}
interface MirrorsPage { links: MirrorLink[] }
