import { has } from "./client";
import { useApi } from "./hooks";
import type { Schemas } from "./types";

/** A secret is null. The schema cannot express the nullability of a dictionary's values. */
export type ClusterLink = Omit<Schemas["ClusterLinkDescription"], "settings"> & { settings: Record<string, string | null> };
export type MirrorTopic = Schemas["MirrorTopicDescription"];
export type MirrorPartition = Schemas["MirrorPartitionDescription"];
export type LinkResult = Schemas["ClusterLinkResult"];

export const isActive = (topic: MirrorTopic): boolean => topic.state !== "writable";

/** Returns the total lag in records and the longest lag in ms. A lag is null if it is unknown for any partition. */
export function lagOf(topics: readonly MirrorTopic[]): { records: number | null; ms: number | null } {
    const partitions = topics.filter(isActive).flatMap((topic) => topic.partitions);
    const combine = (values: (number | null | undefined)[], merge: (a: number, b: number) => number) =>
        (values.length > 0 && values.every((value) => typeof value === "number") ? values.reduce(merge) : null);
    return {
        records: combine(partitions.map((partition) => partition.lagRecords), (a, b) => a + b),
        ms: combine(partitions.map(({ lagSeconds }) => lagSeconds && lagSeconds * 1000), (a, b) => Math.max(a, b)),
    };
}

/** Returns the state that most needs the operator's attention. */
export function stateOf(topics: readonly MirrorTopic[], paused = false): string {
    const active = topics.filter(isActive);
    if (active.length === 0) {
        return topics.length > 0 ? "writable" : paused ? "paused" : "no topics";
    }

    const partitions = active.flatMap((topic) => topic.partitions);
    if (partitions.some((partition) => partition.stopReason)) {
        return "stopped";
    }

    const switching = active.find(({ state }) => state !== "mirroring" && state !== "paused");
    return switching ? switching.state
        : paused || active.every(({ state }) => state === "paused") ? "paused"
        : partitions.some((partition) => partition.error) ? "retrying"
        : active.some(({ state }) => state === "paused") ? "partly paused" : "mirroring";
}

/** Loads the topics that a link makes read-only. */
export const useMirrors = (): Schemas["MirrorTopicRow"][] | null =>
    useApi<Schemas["MirrorTopicRow"][]>(has("GET", "/mirrors") ? "/mirrors" : null, 15_000).data;
