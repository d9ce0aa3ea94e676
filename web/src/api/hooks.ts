import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { address, ApiError, request } from "./client";
import type { Problem } from "./types";

/** An answer on its way: what is known stays while it is asked for again. */
export interface Loaded<T> {
    data: T | null;
    problem: Problem | null;
    reload: () => void;
}

/** The last answers, so that going back shows something at once. */
const seen = new Map<string, unknown>();
const seenAtMost = 40;

function remember(path: string, data: unknown): void {
    seen.delete(path);
    seen.set(path, data);
    if (seen.size > seenAtMost) {
        seen.delete(seen.keys().next().value!);
    }
}

/** What another principal asked for is not to be seen. */
export const forget = (): void => seen.clear();

export const asProblem = (error: unknown): Problem =>
    error instanceof ApiError ? error.problem : { error: "PAGE", message: error instanceof Error ? error.message : String(error) };

/** Gets a path, and again every so many ms while the page is visible. Null asks nothing. */
export function useApi<T>(path: string | null, everyMs?: number, get?: (path: string, abort: AbortSignal) => Promise<T>): Loaded<T> {
    const [state, setState] = useState<{ path: string | null; data: T | null; problem: Problem | null }>(() => ({ path, data: (path && (seen.get(path) as T)) || null, problem: null }));
    const [turn, setTurn] = useState(0);

    useEffect(() => {
        if (path === null) {
            return;
        }

        const abort = new AbortController();
        let timer = 0;
        const ask = async () => {
            try {
                const data = await (get?.(path, abort.signal) ?? request<T>("GET", path, undefined, abort.signal));
                remember(path, data);
                setState({ path, data, problem: null });
            } catch (error) {
                if (abort.signal.aborted) {
                    return;
                }

                setState((before) => ({ path, data: before.path === path ? before.data : null, problem: asProblem(error) }));
            }

            if (everyMs && !abort.signal.aborted) {
                timer = window.setTimeout(next, everyMs);
            }
        };
        const next = () => (document.hidden ? (timer = window.setTimeout(next, 1000)) : void ask());
        void ask();
        return () => {
            abort.abort();
            window.clearTimeout(timer);
        };
    }, [path, everyMs, turn]);

    const reload = useCallback(() => setTurn((before) => before + 1), []);
    const current = state.path === path ? state : { data: (path && (seen.get(path) as T)) || null, problem: null };
    return { data: current.data, problem: current.problem, reload };
}

/** Returns a value once it has not changed for a moment, so that typing does not send a request for each letter. */
export function useSettled<T>(value: T, delayMs = 250): T {
    const [settled, setSettled] = useState(value);
    useEffect(() => {
        const timer = window.setTimeout(() => setSettled(value), delayMs);
        return () => window.clearTimeout(timer);
    }, [value, delayMs]);
    return settled;
}

/** The outcome of a dry run. Both fields are null while it is pending. */
export interface Preview<T> { data: T | null; problem: Problem | null }

/** Runs a dry run: a POST, or a GET without a body. It never returns the result of an earlier input. A null path runs nothing. */
export function usePreview<T>(path: string | null, body?: object): Preview<T> {
    const input = JSON.stringify([path, body]);
    const [result, setResult] = useState<Preview<T> & { input: string } | null>(null);
    useEffect(() => {
        if (path === null) {
            return;
        }

        const abort = new AbortController();
        const timer = setTimeout(() => void request<T>(body ? "POST" : "GET", path, body, abort.signal).then(
            (data) => setResult({ input, data, problem: null }),
            (error: unknown) => abort.signal.aborted || setResult({ input, data: null, problem: asProblem(error) })), 200);
        return () => {
            clearTimeout(timer);
            abort.abort();
        };
    }, [input]);
    return result?.input === input ? result : { data: null, problem: null };
}

/** Something that changes the cluster: whether it runs, and why it failed. */
export function useAction(): { busy: boolean; problem: Problem | null; run: (work: () => Promise<void>) => Promise<void>; clear: () => void } {
    const [busy, setBusy] = useState(false);
    const [problem, setProblem] = useState<Problem | null>(null);
    const run = useCallback(async (work: () => Promise<void>) => {
        setBusy(true);
        setProblem(null);
        try {
            await work();
        } catch (error) {
            setProblem(asProblem(error));
        } finally {
            setBusy(false);
        }
    }, []);
    return { busy, problem, run, clear: useCallback(() => setProblem(null), []) };
}

/** `lost` comes back by itself; `refused` does not. */
export type StreamState = "open" | "lost" | "refused";

/** Server-sent events while the page is visible. The browser comes back by itself after a lost connection. */
export function useEvents(path: string | null, handlers: Record<string, (data: unknown) => void>, onState?: (state: StreamState) => void): void {
    const latest = useRef({ handlers, onState });
    latest.current = { handlers, onState };
    const names = Object.keys(handlers).join();
    useEffect(() => {
        if (path === null || typeof EventSource === "undefined") {
            return;
        }

        let source: EventSource | null = null;
        const open = () => {
            source = new EventSource(address(path));
            source.onopen = () => latest.current.onState?.("open");
            source.onerror = (event) => latest.current.onState?.((event.target as EventSource).readyState === EventSource.CLOSED ? "refused" : "lost");
            for (const name of names.split(",")) {
                source.addEventListener(name, (event) => latest.current.handlers[name]?.(JSON.parse((event as MessageEvent<string>).data)));
            }
        };
        const change = () => {
            source?.close();
            source = null;
            if (!document.hidden) {
                open();
            }
        };
        change();
        document.addEventListener("visibilitychange", change);
        return () => {
            document.removeEventListener("visibilitychange", change);
            source?.close();
        };
    }, [path, names]);
}
