// Chooses the part of the flow graph to draw. It has no layout and no DOM.
import type { FlowEdge, FlowGraph, FlowNode } from "../api/types";

/** A graph with up to this many connected objects is drawn whole. A larger one starts from one object. */
export const maxWhole = 50;

/** The limit for a drawing, with its expansions. The layout of a larger one takes too long and is unreadable. */
export const maxDrawn = 150;

/** The limits for the objects that a focus brings with it: in all, and from each object in each direction. */
const maxLineage = 30;
const maxFanOut = 8;

/** The number of neighbours that one expansion adds. */
export const expansionStep = 12;

export interface Index {
    graph: FlowGraph;
    nodes: ReadonlyMap<string, FlowNode>;
    incoming: ReadonlyMap<string, FlowEdge[]>;
    outgoing: ReadonlyMap<string, FlowEdge[]>;
}

export interface Selection {
    nodes: FlowNode[];
    edges: FlowEdge[];
    /** The number of each object's neighbours that are not drawn, if it has any. */
    hidden: ReadonlyMap<string, number>;
}

export function indexOf(graph: FlowGraph): Index {
    const nodes = new Map(graph.nodes.map((node) => [node.id, node]));
    const incoming = new Map(graph.nodes.map((node): [string, FlowEdge[]] => [node.id, []]));
    const outgoing = new Map(graph.nodes.map((node): [string, FlowEdge[]] => [node.id, []]));
    for (const edge of graph.edges.filter(({ from, to }) => nodes.has(from) && nodes.has(to))) {
        outgoing.get(edge.from)!.push(edge);
        incoming.get(edge.to)!.push(edge);
    }

    return { graph, nodes, incoming, outgoing };
}

export const upstream = (index: Index, id: string): string[] => (index.incoming.get(id) ?? []).map(({ from }) => from);
export const downstream = (index: Index, id: string): string[] => (index.outgoing.get(id) ?? []).map(({ to }) => to);
const neighbours = (index: Index, id: string): string[] => [...new Set([...upstream(index, id), ...downstream(index, id)])];
const degree = (index: Index, id: string): number => (index.incoming.get(id)?.length ?? 0) + (index.outgoing.get(id)?.length ?? 0);
export const severity = ({ level }: FlowNode): number => (level === "critical" ? 2 : level === "warning" ? 1 : 0);

/** Returns whether an object is healthy and has no connection. Such objects are listed instead of drawn. */
export const isUnconnected = (index: Index, node: FlowNode): boolean => degree(index, node.id) === 0 && severity(node) === 0;

/** Returns whether a reader lags by at least 100 records, and by more than its topic receives in 30 seconds. */
export const isBehind = (index: Index, { from, lag }: FlowEdge): boolean =>
    (lag ?? 0) >= Math.max(100, 30 * (index.nodes.get(from)?.recordRate ?? 0));

/** Returns the object from which to start in a large graph: a failed one, or else the busiest. Returns null if all of it fits. */
export function defaultFocus(index: Index): string | null {
    const connected = index.graph.nodes.filter((node) => !isUnconnected(index, node));
    return connected.length <= maxWhole ? null : connected.reduce((best, node) => (
        (severity(node) - severity(best) || (node.recordRate ?? 0) - (best.recordRate ?? 0)
            || degree(index, node.id) - degree(index, best.id)) > 0 ? node : best)).id;
}

/** Sorts objects by importance. Rates do not count, because the drawing would then change with every update. */
const byImportance = (index: Index, ids: string[]): string[] => [...ids].sort((a, b) =>
    severity(index.nodes.get(b)!) - severity(index.nodes.get(a)!) || degree(index, b) - degree(index, a) || (a < b ? -1 : 1));

/** Returns an object with the objects that its records come from and go to, the nearest first. */
function lineage(index: Index, focus: string): Set<string> {
    const shown = new Set([focus]);
    const queue = [{ id: focus, next: upstream }, { id: focus, next: downstream }];
    for (const { id, next } of queue) {
        const room = Math.min(maxFanOut, maxLineage - shown.size);
        for (const found of byImportance(index, next(index, id).filter((one) => !shown.has(one))).slice(0, room)) {
            shown.add(found);
            queue.push({ id: found, next });
        }
    }

    return shown;
}

/**
 * Returns the lineage of the focus, or all connected objects if it is null.
 * Each entry of `expanded` adds some of that object's hidden neighbours, so an object can be listed more than once.
 */
export function select(index: Index, focus: string | null, expanded: readonly string[] = []): Selection {
    const shown = focus !== null && index.nodes.has(focus) ? lineage(index, focus)
        : new Set(index.graph.nodes.filter((node) => !isUnconnected(index, node)).slice(0, maxDrawn).map(({ id }) => id));
    const hiddenAt = (id: string): string[] => neighbours(index, id).filter((one) => !shown.has(one));
    for (const id of expanded) {
        if (shown.has(id)) {
            byImportance(index, hiddenAt(id)).slice(0, Math.min(expansionStep, maxDrawn - shown.size)).forEach((one) => shown.add(one));
        }
    }

    return {
        nodes: index.graph.nodes.filter(({ id }) => shown.has(id)),
        edges: index.graph.edges.filter(({ from, to }) => shown.has(from) && shown.has(to)),
        hidden: new Map([...shown].map((id): [string, number] => [id, hiddenAt(id).length]).filter(([, count]) => count > 0)),
    };
}

/** Returns the objects whose kind and name contain all words of a search: exact names first, then the shortest. */
export function search(index: Index, text: string): FlowNode[] {
    const query = text.trim().toLowerCase();
    const words = query.split(/\s+/);
    const isExact = ({ name }: FlowNode): number => Number(name.toLowerCase() === query);
    return query === "" ? [] : index.graph.nodes.filter(({ id }) => words.every((word) => id.toLowerCase().includes(word)))
        .sort((a, b) => isExact(b) - isExact(a) || a.name.length - b.name.length);
}
