import { expect, it } from "vitest";
import { lagOf, type MirrorPartition, type MirrorTopic, stateOf } from "../src/api/links";

const topic = (state: string, ...partitions: Partial<MirrorPartition>[]) => ({ state, partitions }) as MirrorTopic;
const behind = topic("mirroring", { lagRecords: 5, lagSeconds: 2 }, { lagRecords: 7, lagSeconds: 0.5 });

it("adds up the records and takes the longest time of the active mirrors", () => {
    expect(lagOf([behind, topic("writable", {})])).toEqual({ records: 12, ms: 2000 });
});

it("never counts an unknown lag as zero", () => {
    expect(lagOf([behind, topic("mirroring", { lagRecords: null, lagSeconds: 9 })])).toEqual({ records: null, ms: 9000 });
    expect(lagOf([])).toEqual({ records: null, ms: null });
});

it.each([
    ["stopped", topic("paused", { stopReason: "retention-gap" })],
    ["promoting", topic("promoting", {})],
    ["retrying", topic("mirroring", { error: "Connection refused" })],
    ["partly paused", topic("paused", {})],
    ["mirroring", topic("writable", { stopReason: "retention-gap" })],
])("summarizes a link as %s", (state, other) => {
    expect(stateOf([behind, other])).toBe(state);
});
