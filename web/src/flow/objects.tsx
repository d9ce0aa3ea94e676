import type { JSX } from "preact";
import { query } from "../api/client";
import type { FlowEdge, FlowNode } from "../api/types";
import { route } from "../router";
import { bytes, rate, visible } from "../ui/format";
import { downstream, type Index, upstream } from "./graph";

/** Each kind's caption, and the strokes of its 16 by 16 icon. */
const kinds: Record<string, [string, string]> = {
    topic: ["Topic", "M2 4h12v8H2zM6 4v8M10 4v8"],
    schema: ["Schema", "M6 2.5C3.5 2.5 5.5 8 2.5 8c3 0 1 5.5 3.5 5.5M10 2.5c2.5 0 .5 5.5 3.5 5.5-3 0-1 5.5-3.5 5.5"],
    producer: ["Producer", "M7 3H2.5v10H7M6 8h8M11 5l3 3-3 3"],
    consumer: ["Consumer", "M9 3h4.5v10H9M2 8h8M7 5l3 3-3 3"],
    group: ["Group", "M2 6h8v7.5H2zM5.5 6V2.5H14V10h-4"],
    queue: ["Queue", "M2 4h8M2 8h12M2 12h8M11.5 5.5 14 8l-2.5 2.5"],
    exchange: ["Exchange", "M2 8h5l6-4.5M7 8h7M7 8l6 4.5"],
    devices: ["Devices", "M4.5 4.5h7v7h-7zM6.5 2v2.5M9.5 2v2.5M6.5 11.5V14M9.5 11.5V14M2 8h2.5M11.5 8H14"],
    connector: ["Connector", "M6 2v3M10 2v3M4 5h8v2.5a4 4 0 0 1-8 0zM8 11.5V14"],
    query: ["Query", "M2 3h12L9.5 8.5V13l-3-1.5v-3z"],
    application: ["Application", "M8 2l5.5 3v6L8 14l-5.5-3V5zM2.5 5 8 8l5.5-3M8 8v6"],
    link: ["Cluster link", "M2 5.5h11M10.5 3 13 5.5 10.5 8M14 10.5H3M5.5 8 3 10.5 5.5 13"],
};

export const kindOf = ({ kind }: FlowNode): string => kinds[kind]?.[0] ?? kind;

export const nameOf = ({ name }: FlowNode): string => (name === "" ? "(no client ID)" : visible(name));

export const KindIcon = ({ node }: { node: FlowNode }): JSX.Element => (
    <svg class={`flow-icon kind-${node.kind}`} viewBox="0 0 16 16" aria-hidden="true">
        <path d={kinds[node.kind]?.[1] ?? "M3 3h10v10H3z"} />
    </svg>
);

/** Returns the flow page that starts from an object. */
export const flowLink = (id: string): string => `/flow${query({ focus: id })}`;

/** Returns an object's page. A client has none, so it gets the list of clients of its first topic. */
export function pageOf(index: Index, { id, kind, name }: FlowNode): string {
    const topic = (ids: string[]): string => index.nodes.get(ids[0] ?? "")?.name ?? "";
    switch (kind) {
        case "topic": return route("topics", name);
        case "schema": return route("schemas", name);
        case "producer": return route("topics", topic(downstream(index, id)), "producers");
        case "consumer": return route("topics", topic(upstream(index, id)), "groups");
        case "group": case "application": return route("groups", name);
        case "queue": return route("share-groups", name);
        case "devices": return "/mqtt";
        case "connector": return route("connectors", name);
        case "query": return `/queries/running${query({ id: name })}`;
        case "link": return route("links", name);
        default: return flowLink(id);
    }
}

/** Formats records per second. A rate below 10 has one decimal. */
export const perSecond = (value: number): string =>
    (value > 0 && value < 0.1 ? "<0.1/s" : `${rate(Number(value.toFixed(value < 10 ? 1 : 0)))}/s`);

/** Returns a writer's rate in records, or a reader's in bytes; null if the edge has no traffic. */
export const trafficOf = ({ recordRate, byteRate }: FlowEdge): string | null =>
    (recordRate ? perSecond(recordRate) : byteRate ? `${bytes(Math.ceil(byteRate)).replace(/(\.\d)\d/, "$1")}/s` : null);
