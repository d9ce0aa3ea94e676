import { expect, it } from "vitest";
import type { FlowEdge, FlowGraph, FlowNode } from "../src/api/types";
import { defaultFocus, expansionStep, indexOf, isBehind, isUnconnected, maxDrawn, search, select } from "../src/flow/graph";
import { arrangeFlow } from "../src/flow/layout";
import { pageOf, trafficOf } from "../src/flow/objects";

const edge = (from: string, to: string, more: Partial<FlowEdge> = {}): FlowEdge =>
    ({ from, to, kind: from.startsWith("topic:") ? "reads" : "writes", recordRate: null, byteRate: null, lag: null, ...more });

/** Creates a graph from paths of ids. A path of one id is an unconnected object. */
function graphOf(paths: string[][], changes: Record<string, Partial<FlowNode>> = {}): FlowGraph {
    const nodes = [...new Set(paths.flat())].map((id): FlowNode => ({
        id, kind: id.split(":")[0]!, name: id.slice(id.indexOf(":") + 1), status: null, level: null, problem: null, recordRate: null,
        ...changes[id],
    }));
    return { nodes, edges: paths.flatMap((path) => path.slice(1).map((to, at) => edge(path[at]!, to))), omissions: [], pending: false };
}

const ids = ({ nodes }: { nodes: FlowNode[] }): string[] => nodes.map(({ id }) => id).sort();
const shop = [
    ["producer:web", "topic:orders", "query:totals", "topic:TOTALS", "connector:archive"],
    ["topic:orders", "group:billing"], ["producer:web", "topic:clicks"], ["topic:unused"],
];

/** One producer that writes to 2,000 topics, each with its own group. */
const large = (changes: Record<string, Partial<FlowNode>> = {}) =>
    indexOf(graphOf(Array.from({ length: 2000 }, (_, at) => ["producer:hub", `topic:t${at}`, `group:g${at}`]), changes));

it("draws a small graph whole, except for unconnected objects", () => {
    const index = indexOf(graphOf(shop));

    expect(defaultFocus(index)).toBeNull();
    expect(select(index, null).nodes).toHaveLength(7);
    expect(index.graph.nodes.filter((node) => isUnconnected(index, node)).map(({ id }) => id)).toEqual(["topic:unused"]);
    expect(ids(select(indexOf(graphOf([["topic:offline"]], { "topic:offline": { level: "critical" } })), null))).toEqual(["topic:offline"]);
});

it("follows a focus upstream and downstream, and counts the neighbours that it leaves out", () => {
    const index = indexOf(graphOf(shop));

    const selection = select(index, "query:totals");

    expect(ids(selection)).toEqual([...shop[0]!].sort());
    expect(Object.fromEntries(selection.hidden)).toEqual({ "producer:web": 1, "topic:orders": 1 });
    expect(ids(select(index, "query:totals", ["topic:orders"]))).toContain("group:billing");
    expect(ids(select(index, "query:totals", ["topic:clicks", "topic:gone"]))).toEqual(ids(selection));
});

it("starts a large graph from a failure, or else from the busiest topic", () => {
    const busy = { "topic:t7": { recordRate: 50 }, "topic:t8": { recordRate: 5 } };

    expect(defaultFocus(large(busy))).toBe("topic:t7");
    expect(defaultFocus(large({ ...busy, "group:g1500": { level: "warning" } }))).toBe("group:g1500");
});

it("bounds the drawing of 2,000 topics, and shows failed neighbours first", () => {
    const index = large({ "topic:t1999": { level: "critical" } });

    const first = select(index, "producer:hub");
    const once = select(index, "producer:hub", ["producer:hub"]);
    const full = select(index, "producer:hub", Array<string>(100).fill("producer:hub"));

    expect(ids(first)).toContain("topic:t1999");
    expect([first.nodes.length, first.hidden.get("producer:hub")]).toEqual([17, 1992]);
    expect(once.hidden.get("producer:hub")).toBe(1992 - expansionStep);
    expect(full.nodes).toHaveLength(maxDrawn);
    expect(arrangeFlow(full.nodes, full.edges).cards.size).toBe(maxDrawn);
});

it("finds objects by kind and name, exact names first", () => {
    expect(search(large(), "T19").slice(0, 2).map(({ id }) => id)).toEqual(["topic:t19", "topic:t190"]);
    expect(search(indexOf(graphOf(shop)), "query tot").map(({ id }) => id)).toEqual(["query:totals"]);
    expect(search(large(), "  ")).toEqual([]);
});

it("calls a reader behind only if its lag is large for its topic", () => {
    const index = indexOf(graphOf(shop, { "topic:orders": { recordRate: 100 } }));
    const behind = (topic: string, lag: number | null) => isBehind(index, edge(topic, "group:billing", { lag }));

    expect([behind("topic:orders", 2000), behind("topic:orders", 4000)]).toEqual([false, true]);
    expect([behind("topic:clicks", null), behind("topic:clicks", 99), behind("topic:clicks", 100)]).toEqual([false, false, true]);
});

it("lays out records from left to right without overlaps, also with a cycle", () => {
    const { nodes, edges } = select(indexOf(graphOf([...shop, ["group:billing", "topic:orders"]])), null);

    const { cards, wires, width } = arrangeFlow(nodes, edges);

    const xs = shop[0]!.map((id) => cards.get(id)!.x);
    expect(xs).toEqual([...new Set(xs)].sort((a, b) => a - b));
    for (const a of cards.values()) {
        const overlapping = [...cards.values()].filter((b) => Math.abs(a.x - b.x) < a.width && Math.abs(a.y - b.y) < a.height);
        expect([overlapping.length, a.x + a.width / 2 <= width]).toEqual([1, true]);
    }

    expect(wires.filter(({ path }) => /^M[-\d. CL]+$/.test(path))).toHaveLength(edges.length);
});

it("links each object to its page, with its name encoded", () => {
    const index = indexOf(graphOf([["producer:", "topic:a", "query:Q&1"], ["topic:a", "connector:../<b>#1"], ["topic:a", "queue:w"]]));

    expect(index.graph.nodes.map((node) => pageOf(index, node))).toEqual([
        "/topics/a/producers", "/topics/a", "/queries/running?id=Q%261", "/connectors/..%2F%3Cb%3E%231", "/share-groups/w",
    ]);
});

it("labels writers in records and readers in bytes", () => {
    const labels = [{ recordRate: 12.34, byteRate: 9 }, { recordRate: 0.02 }, { byteRate: 2345.6 }, { byteRate: 0 }];

    expect(labels.map((rates) => trafficOf(edge("a", "b", rates)))).toEqual(["12/s", "<0.1/s", "2.2 KiB/s", null]);
});
