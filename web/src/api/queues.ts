// The node's RabbitMQ management API, which accepts the console's session.
import { route } from "../router";
import { queuesRoot, session } from "./client";

export type Fields = Record<string, unknown>;
export interface Named { vhost: string; name: string }
export interface Consumer { consumer_tag: string; prefetch_count: number; ack_required: boolean;
    channel_details: { name: string; user: string } }
export interface Depth { messages_ready?: number; messages_unacknowledged?: number }
export type MessageRates = Partial<Record<"publish_details" | "deliver_get_details" | "ack_details", { rate: number }>>;
/** A queue whose node is unavailable has no counts. */
export interface Queue extends Named {
    type: string; durable: boolean; exclusive: boolean; auto_delete: boolean; state: string; arguments: Fields; topic: string | null;
    policy: string | null; effective_policy_definition: Fields; node?: string; problem?: string | null; consumers?: number;
    paused?: boolean; deletion_protection?: boolean;
    messages?: number; messages_ready?: number; messages_unacknowledged?: number; message_bytes_ready?: number;
    head_message_enqueued_at?: number | null; consumer_details?: Consumer[];
    message_stats?: Record<"publish" | "ack" | "dead_letter" | "drop" | "reject_publish", number> & MessageRates; service_bus?: Entity;
}
/** What a Service Bus queue, topic or subscription has in addition. A list has neither its rules nor its destinations. */
export interface Entity {
    kind: "queue" | "topic" | "subscription"; path: string; settings: Record<string, string>; topic?: string; subscriptions?: number;
    rules?: Rule[]; destinations?: string[]; event_grid?: true;
    counts?: Record<"total" | "active" | "deferred" | "scheduled" | "dead_letters" | "transfer_dead_letters" | "sessions", number>;
}
export interface Rule { name: string; filter: string; action: string | null }
export type Subqueue = "" | "dead-letters" | "transfer-dead-letters";
export interface Exchange extends Named { type: string; durable: boolean; auto_delete: boolean; internal: boolean; arguments: Fields;
    policy: string | null; topic: string | null }
export interface Binding { vhost: string; source: string; destination: string; destination_type: "queue" | "exchange";
    routing_key: string; arguments: Fields; properties_key: string }
export interface Connection extends Named { user: string; node: string; state: string; channels: number; connected_at: number;
    user_provided_name: string | null; client_properties: Fields; protocol: string }
export interface QueueMessage { exchange: string; routing_key: string; redelivered: boolean; payload: string; payload_bytes: number;
    message_count: number; payload_encoding: string; properties: Fields & { headers?: Fields };
    service_bus?: Fields & { sequence_number: number; state: string } }
export interface Replay { replayed: number; skipped: number; failure: string | null; queues: { name: string; messages: number }[];
    reasons: { reason: string; messages: number }[] }

export const managementPath = (...names: string[]): string => `${queuesRoot}/api${route(...names)}`;

export const mayChangeQueues = (): boolean => !session.value?.readOnly;

/** The default exchange has an empty name, which a path cannot contain. */
export const exchangeId = (name: string): string => (name === "" ? "amq.default" : name);

export const queueLink = (vhost: string, name: string): string => route("queues", "queue", vhost, name);

export const exchangeLink = (vhost: string, name: string): string => route("queues", "exchange", vhost, exchangeId(name));

export const keyOf = ({ vhost, name }: Named): string => JSON.stringify([vhost, name]);

export const fieldText = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));

export const fieldsText = (fields: Fields): string =>
    Object.entries(fields).map(([name, value]) => `${name}=${fieldText(value)}`).join(", ");

function parseValue(text: string): unknown {
    try {
        // A number that JavaScript would change, such as a long id, stays text.
        const value: unknown = JSON.parse(text);
        return typeof value === "number" && `${value}` !== text ? text : value;
    } catch {
        return text;
    }
}

/** Parses lines of name=value. A value is JSON if it is valid as such, and text otherwise. */
export function parseFields(lines: string): Fields {
    return Object.fromEntries(lines.split("\n").filter((line) => line.trim() !== "").map((line) => {
        const [, name, value] = /^([^=]+)=(.*)$/.exec(line.trim()) ?? [];
        if (name === undefined || value === undefined) {
            throw new Error(`"${line}" is not valid. Write each line as name=value.`);
        }

        return [name.trim(), parseValue(value.trim())];
    }));
}

export const formatFields = (fields: Fields): string =>
    Object.entries(fields).map(([name, value]) => `${name}=${JSON.stringify(value)}`).join("\n");

export const lifetimeOf = (queue: Queue): string =>
    (queue.exclusive ? "exclusive" : queue.durable ? "durable" : "transient") + (queue.auto_delete ? ", auto-delete" : "");

export const typeOf = (queue: Queue): string =>
    (queue.service_bus
        ? `${queue.service_bus.event_grid ? "Event Grid" : "Service Bus"} ${queue.service_bus.kind}`
        : `${queue.type}, ${lifetimeOf(queue)}`);

export const deadLettersOf = ({ service_bus: entity }: Queue): number | null =>
    (entity?.counts ? entity.counts.dead_letters + entity.counts.transfer_dead_letters : null);

/** Returns the latest entry of a message's x-death header. Any publisher can set that header, so its shape is checked. */
export function deathOf(message: QueueMessage): { queue: string; reason: string } | null {
    const deaths = message.properties.headers?.["x-death"];
    const { queue, reason } = (Array.isArray(deaths) ? deaths[0] as Fields | null : null) ?? {};
    return typeof queue === "string" ? { queue, reason: fieldText(reason ?? "unknown") } : null;
}
