// Names for the JSON types of /api/v1. `npm run types` generates schema.d.ts from openapi.json.
// Times are Unix milliseconds, sizes are bytes, and rates are per second.
import type { components } from "./schema";

export type Schemas = components["schemas"];

export type Acl = Schemas["AclRow"];
export type Audit = Schemas["AuditRow"];
export type ChangePreview = Schemas["ChangePreview"];
export type Client = Schemas["ClientFigures"];
export type Config = Schemas["ConfigRow"];
export type FlowEdge = Schemas["FlowEdge"];
export type FlowGraph = Schemas["FlowGraph"];
export type FlowNode = Schemas["FlowNode"];
export type Group = Schemas["GroupDetails"];
export type GroupRow = Schemas["GroupRow"];
export type History = Schemas["History"];
export type Message = Schemas["Message"];
export type Messages = Schemas["MessagePage"];
export type Node = Schemas["Node"];
export type NodeSetting = Schemas["NodeSettingRow"];
export type Overview = Schemas["Overview"];
export type Partition = Schemas["PartitionRow"];
export type Plan = Schemas["Plan"];
export type Problem = Schemas["Problem"];
export type Producer = Schemas["ProducerRow"];
export type Rates = Schemas["Rates"];
export type Reassignment = Schemas["ReassignmentRow"];
export type ResetRow = Schemas["ResetRow"];
export type SecurityFeatures = Schemas["SecurityFeatures"];
export type Session = Schemas["SessionInfo"];
export type ShareGroup = Schemas["ShareGroupDetails"];
export type StreamsGroupTasks = Schemas["StreamsGroupTasks"];
export type Shown = Schemas["Shown"];
export type SubjectRow = Schemas["SubjectRow"];
export type SubjectUsage = Schemas["SubjectUsage"];
export type Token = Schemas["TokenRow"];
export type Topic = Schemas["TopicDetails"];
export type TopicClient = Schemas["TopicClient"];
export type TopicClients = Schemas["TopicClients"];
export type TopicRow = Schemas["TopicRow"];
export type DeletedTopic = Schemas["DeletedTopicRow"];
export type TopologyDescription = Schemas["TopologyDescription"];
export type TopologyNode = Schemas["TopologyNode"];
export type Transaction = Schemas["TransactionRow"];
export type User = Schemas["User"];
export type Why = Schemas["Why"];

/** A null name is the default quota. The schema cannot express the nullability of a dictionary's values. */
export type Quota = Omit<Schemas["QuotaRow"], "entity"> & { entity: Record<string, string | null> };
