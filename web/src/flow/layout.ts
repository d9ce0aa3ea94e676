import { graphlib, layout } from "@dagrejs/dagre";
import type { FlowEdge, FlowNode } from "../api/types";

interface Point { x: number; y: number }

/** The place of an object's card. The position is its centre, in pixels. */
export interface Card extends Point { width: number; height: number }

/** An edge as an SVG path, and the centre of its label. */
export interface Wire extends Point { path: string }

export interface FlowDrawing {
    width: number;
    height: number;
    cards: ReadonlyMap<string, Card>;
    /** In the order of the edges. */
    wires: Wire[];
}

const cardHeight = 70;
const levelWidth = 34;
const label = { width: 60, height: 34 };

/** Estimates the width of a card from its name. A longer name is cut. */
const widthOf = ({ name }: FlowNode): number =>
    Math.round(Math.max(128, Math.min(216, 26 + 8 * name.length + 1.6 * name.replace(/[^A-Z]/g, "").length)));

/** Joins points with curves that leave and arrive horizontally. */
const curve = (points: Point[]): string => points.map(({ x, y }, at) => {
    const before = points[at - 1];
    return before ? `C${(before.x + x) / 2} ${before.y} ${(before.x + x) / 2} ${y} ${x} ${y}` : `M${x} ${y}`;
}).join("");

/** Lays out the objects from left to right, in the direction of their records. */
export function arrangeFlow(nodes: readonly FlowNode[], edges: readonly FlowEdge[]): FlowDrawing {
    const graph = new graphlib.Graph();
    const frame = { rankdir: "LR", ranksep: 40, nodesep: 22, edgesep: 10, marginx: 18, marginy: 22, width: 0, height: 0 };
    graph.setGraph(frame);

    // Dagre uses ids as property names, and a user chooses the names in ours.
    const keys = new Map(nodes.map(({ id }, at) => [id, `n${at}`]));
    const cards = new Map(nodes.map((node): [string, Card] => [node.id, { x: 0, y: 0, width: widthOf(node), height: cardHeight }]));
    cards.forEach((card, id) => graph.setNode(keys.get(id)!, card));
    const routes = edges.map(({ from, to }) => {
        const route = { ...label, labelpos: "c", x: 0, y: 0, points: [] as Point[] };
        graph.setEdge(keys.get(from)!, keys.get(to)!, route);
        return route;
    });
    layout(graph);

    // A column is as wide as its widest card, so all its cards can be.
    const columns = new Map<number, number>();
    cards.forEach(({ x, width }) => columns.set(x, Math.max(width, columns.get(x) ?? 0)));
    cards.forEach((card) => (card.width = columns.get(card.x)!));

    const wires = routes.map(({ x, y, points }, at) => {
        const [from, to] = [cards.get(edges[at]!.from)!, cards.get(edges[at]!.to)!];
        const side = Math.sign(to.x - from.x);

        // Edges fan out at topics, so the level part with the label moves away from the topic. A schema's edge has no label.
        const shift = edges[at]!.kind === "reads" ? 7 * side : -7 * side;
        const across = (point: Point): Point[] => (columns.has(point.x)
            ? [-side, side].map((end) => ({ x: point.x + end * columns.get(point.x)! / 2, y: point.y }))
            : edges[at]!.kind === "schema" ? [] : [-side, side].map((end) => ({ x: point.x + shift + end * levelWidth / 2, y: point.y })));
        const tip = { x: to.x - side * (to.width / 2 + 1), y: to.y };
        const path = curve([
            { x: from.x + side * from.width / 2, y: from.y }, ...points.slice(1, -1).flatMap(across), { x: tip.x - side * 7, y: tip.y },
        ]);
        return { x: x + shift * 1.4, y, path: `${path}L${tip.x} ${tip.y}` };
    });
    return { width: frame.width, height: frame.height, cards, wires };
}
