import { expect, it } from "vitest";
import type { TopologyNode } from "../src/api/types";
import { arrange } from "../src/ui/topologyLayout";

const node = (name: string, type: string, successors: string[], topics: string[] = []): TopologyNode =>
    ({ name, type, successors, topics, stores: [], predecessors: [] });

it("draws records flowing down from the source topic to the sink topic", () => {
    const { boxes, edges } = arrange([node("write", "sink", [], ["out"]), node("read", "source", ["write"], ["in"])]);
    expect(boxes.sort((a, b) => a.y - b.y).map((box) => box.name)).toEqual(["in", "read", "write", "out"]);
    expect(edges.map((points) => points.length > 1)).toEqual([true, true, true]);
});

it("tolerates cycles and unknown successors", () => {
    const drawing = arrange([node("a", "processor", ["__proto__", "missing"]), node("__proto__", "processor", ["a"])]);
    expect([drawing.boxes.length, drawing.edges.length, drawing.height > 0]).toEqual([2, 2, true]);
});
