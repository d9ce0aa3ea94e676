import { graphlib, layout } from "@dagrejs/dagre";
import type { TopologyNode } from "../api/types";

/** A node or a topic of the drawing. The position is its center, in pixels. */
export interface Box {
    kind: string;
    name: string;
    caption: string;
    x: number;
    y: number;
    width: number;
    height: number;
}

export interface Drawing {
    width: number;
    height: number;
    boxes: Box[];
    edges: { x: number; y: number }[][];
}

/** The width of a character in the 12 px monospace font of the drawing. */
const characterWidth = 7.3;

/** Lays out a subtopology from top to bottom, with the topics that it reads and writes. */
export function arrange(nodes: TopologyNode[]): Drawing {
    const graph = new graphlib.Graph();
    const frame = { ranksep: 26, nodesep: 20, marginx: 4, marginy: 4, width: 0, height: 0 };
    graph.setGraph(frame);
    const boxes = new Map<string, Box>();
    const addBox = (id: string, kind: string, name: string, caption = kind): string => {
        const box = { kind, name, caption, x: 0, y: 0, width: 28 + characterWidth * Math.max(name.length, caption.length), height: 44 };
        boxes.set(id, box);
        graph.setNode(id, box);
        return id;
    };
    const edges: { points: { x: number; y: number }[] }[] = [];
    const addEdge = (from: string, to: string): void => {
        const edge = { points: [] };
        edges.push(edge);
        graph.setEdge(from, to, edge);
    };

    for (const node of nodes) {
        const id = addBox(`node ${node.name}`, node.type, node.name, node.stores.length > 0 ? `stores: ${node.stores.join(", ")}` : node.type);
        for (const topic of node.topics) {
            if (node.type === "sink") {
                addEdge(id, addBox(`output ${topic}`, "topic", topic));
            } else {
                addEdge(addBox(`input ${topic}`, "topic", topic), id);
            }
        }
    }

    // The broker does not check that successors exist.
    for (const node of nodes) {
        node.successors.filter((next) => boxes.has(`node ${next}`)).forEach((next) => addEdge(`node ${node.name}`, `node ${next}`));
    }

    layout(graph);
    return { width: frame.width, height: frame.height, boxes: [...boxes.values()], edges: edges.map((edge) => edge.points) };
}
