import { expect, test } from "vitest";
import { lagOf, type Metrics, parseConfig, stateOf, type Status } from "../src/api/connect";

const sink = (...states: string[]): Status =>
    ({ type: "sink", connector: { state: "RUNNING" }, tasks: states.map((state, id) => ({ id, state })) });

test("failed tasks show in the connector's state", () => {
    expect([sink(), sink("RUNNING", "FAILED"), sink("FAILED")].map(stateOf)).toEqual(["RUNNING", "DEGRADED", "FAILED"]);
});

test("lag comes from committed offsets when a task is not running", () => {
    const metrics = { tasks: [{ id: 0, lag: 1 }],
        partitions: [{ topic: "t", partition: 0, offset: 3, end_offset: 10, lag: 7 }] } as Metrics;
    expect([sink("RUNNING"), sink("FAILED"), sink()].map((status) => lagOf(status, metrics))).toEqual([1, 7, 7]);
});

test("a pasted create request becomes settings", () => {
    expect(parseConfig('\ufeff{"name": "a", "config": {"tasks.max": 2, "x": null}}')).toEqual({ "name": "a", "tasks.max": "2" });
    expect(() => parseConfig('{"topics": ["a"]}')).toThrow("topics must be a string");
    expect(() => parseConfig('{"config": {}, "initial_state": "STOPPED"}')).toThrow("initial_state");
});
