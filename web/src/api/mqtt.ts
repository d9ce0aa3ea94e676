import { useCallback, useEffect, useState } from "preact/hooks";
import { request } from "./client";
import { asProblem, type Loaded } from "./hooks";
import type { Problem, Schemas } from "./types";

export type MqttClient = Schemas["MqttClientRow"];
export type MqttGroup = Schemas["MqttGroupRow"];
export type MqttSubscription = Schemas["MqttSubscriptionRow"];
export type Retained = Schemas["RetainedRow"];

/** Reads through a POST route. Client ids and topics can be longer than a URL, so they are sent in the body. */
export function usePost<T>(path: string, body: Record<string, string>): Loaded<T> {
    const [state, setState] = useState<{ data: T | null; problem: Problem | null }>({ data: null, problem: null });
    const [attempt, setAttempt] = useState(0);
    const json = JSON.stringify(body);
    useEffect(() => {
        const abort = new AbortController();
        request<T>("POST", path, JSON.parse(json), abort.signal).then(
            (data) => setState({ data, problem: null }),
            (error: unknown) => abort.signal.aborted || setState({ data: null, problem: asProblem(error) }));
        return () => abort.abort();
    }, [path, json, attempt]);
    return { ...state, reload: useCallback(() => setAttempt((before) => before + 1), []) };
}
