// The node's Connect worker, which serves Kafka Connect's REST API and accepts the console's session.
import { route } from "../router";
import { connectRoot, query, session } from "./client";

export type Config = Record<string, string>;
export interface Instance { state: string; worker_id?: string; trace?: string }
export interface Status { type: string; connector: Instance; tasks: (Instance & { id: number })[] }
export interface TaskMetrics { id: number; records_total: number; records_per_second: number; errors_total: number; skipped_total: number;
    dead_letters_total: number; restarts: number; lag?: number; next_restart_ms?: number }
export interface PartitionPosition { topic: string; partition: number; offset?: number; end_offset: number; lag?: number }
export interface Metrics { principal?: string; tasks: TaskMetrics[]; partitions?: PartitionPosition[] }
export interface RecordError { time_ms: number; task: number; stage: string; message: string; outcome: string; topic?: string;
    partition?: number; offset?: number; source_partition?: object; source_offset?: object }
export interface Setting {
    definition: { name: string; type: string; required: boolean; default_value: string | null; importance: string;
        documentation: string | null; group: string | null } | null;
    value: { name: string; recommended_values: string[]; errors: string[]; visible: boolean };
}
export interface SettingWarning { name: string; message: string }
export interface Validation { error_count: number; configs: Setting[]; warnings?: SettingWarning[] }

export const connectPath = (...names: (string | number)[]): string => connectRoot + route(...names);

export const mayChangeConnectors = (): boolean => !session.value?.readOnly;

export const simpleName = (className: string): string => className.slice(className.lastIndexOf(".") + 1);

export const total = <T>(rows: readonly T[], value: (row: T) => number): number => rows.reduce((sum, row) => sum + value(row), 0);

/** Connect reports a connector as running even if all of its tasks have failed. */
export function stateOf(status: Status): string {
    const failed = status.tasks.filter(({ state }) => state === "FAILED").length;
    return failed === 0 || status.connector.state !== "RUNNING" ? status.connector.state
        : failed === status.tasks.length ? "FAILED" : "DEGRADED";
}

export const partitionLag = (position: PartitionPosition): number =>
    position.lag ?? Math.max(0, position.end_offset - (position.offset ?? 0));

/** Returns a sink's lag. Committed offsets trail by a flush interval, so they are used only if a task is not running. */
export function lagOf(status: Status | undefined, metrics: Metrics | null | undefined): number | null {
    if (status?.type !== "sink" || !metrics) {
        return null;
    }

    const live = status.tasks.map(({ id, state }) => (state === "RUNNING" ? metrics.tasks.find((task) => task.id === id)?.lag : undefined));
    return live.length > 0 && !live.includes(undefined) ? total(live, Number) : total(metrics.partitions ?? [], partitionLag);
}

export const recordLink = (topic: string, partition: number, offset: number): string =>
    route("topics", topic, "messages") + query({ partition, from: `offset:${offset}`, record: `${partition}:${offset}` });

/** Parses a flat configuration, or the body of a create request. Throws if it is neither. */
export function parseConfig(text: string): Config {
    const isObject = (value: unknown): value is Record<string, unknown> => value instanceof Object && !Array.isArray(value);
    const json: unknown = JSON.parse(
        text.trim(), (_, value: unknown, context?: { source?: string }) => (typeof value === "number" ? context?.source ?? value : value));
    if (!isObject(json)) {
        throw new Error("The configuration must be a JSON object.");
    }

    const { config, name, ...others } = json;
    if (isObject(config) && "initial_state" in others) {
        throw new Error("Remove initial_state, and choose the initial state below.");
    }

    const settings = Object.entries(isObject(config) ? { name, ...config } : json).filter(([, value]) => (value ?? null) !== null);
    const nested = settings.find(([, value]) => value instanceof Object);
    if (nested) {
        throw new Error(`${nested[0]} must be a string. Separate the items of a list with commas.`);
    }

    return Object.fromEntries(settings.map(([key, value]) => [key, String(value)]));
}
