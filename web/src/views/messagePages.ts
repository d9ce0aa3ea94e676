import { useEffect, useRef, useState } from "preact/hooks";
import { request } from "../api/client";
import { asProblem } from "../api/hooks";
import type { Message, Messages as Answer, Problem } from "../api/types";

interface Progress {
    records: Message[] | null;
    /** The cursor of the next request; null at the end. */
    more: string | null;
    scanned: number;
    scannedBytes: number;
    remaining: number;
    /** The only partition that is read, because the filter's key hashes to it. */
    keyPartition: number | null;
    problem: Problem | null;
}

export interface Pages extends Progress { busy: boolean; isCanceled: boolean; reload: () => void; next: () => void; cancel: () => void }

const start: Progress = { records: null, more: null, scanned: 0, scannedBytes: 0, remaining: 0, keyPartition: null, problem: null };

/**
 * Loads a page of records, and appends another on `next`. A request has a budget, so a search continues with further
 * requests until its page is full, the topic ends or the user cancels. With `backwards`, the newest record is first.
 */
export function usePages(path: string, asked: string, backwards: boolean, off: boolean): Pages {
    const [state, setState] = useState(start);
    const [busy, setBusy] = useState(false);
    const [turn, setTurn] = useState(0);
    const abort = useRef(new AbortController());

    const load = async (from: Progress) => {
        const { signal } = abort.current = new AbortController();
        const search = new URLSearchParams(asked);
        let [progress, wanted] = [from, Number(search.get("limit"))];
        setBusy(true);
        try {
            for (;;) {
                continueAt(search, progress, wanted);
                const answer = await request<Answer>("GET", `${path}?${search}`, undefined, signal);
                progress = append(progress, answer, backwards);
                wanted -= answer.records.length;
                setState(progress);

                // The node also stops with "budget" when large records have filled its response.
                if (answer.stopped !== "budget" || !search.has("filter") || wanted <= 0 || isLarge(answer)) {
                    break;
                }
            }
        } catch (error) {
            if (!signal.aborted) {
                setState((before) => ({ ...before, problem: asProblem(error) }));
            }
        } finally {
            if (!signal.aborted) {
                setBusy(false);
            }
        }
    };
    const cancel = () => {
        abort.current.abort();
        setBusy(false);
    };

    useEffect(() => {
        setState((before) => ({ ...start, records: turn > 0 ? before.records : null }));
        if (!off) {
            void load(start);
        }

        return cancel;
    }, [path, asked, off, turn]);
    const isCanceled = !busy && abort.current.signal.aborted;
    return { ...state, busy, isCanceled, cancel, reload: () => setTurn((before) => before + 1), next: () => void load(state) };
}

const maxPageChars = 4_000_000;

const isLarge = ({ records }: Answer): boolean => records.reduce((sum, { value }) => sum + (value?.text.length ?? 0), 0) > maxPageChars;

function continueAt(search: URLSearchParams, { more, keyPartition }: Progress, limit: number): void {
    if (more !== null) {
        search.set("from", more);
        search.set("limit", String(limit));
        search.delete("locate");
    }

    if (keyPartition !== null) {
        search.set("partition", String(keyPartition));
    }
}

const append = (before: Progress, answer: Answer, backwards: boolean): Progress => ({
    records: [...before.records ?? [], ...backwards ? answer.records.toReversed() : answer.records],
    more: answer.more,
    scanned: before.scanned + answer.scanned,
    scannedBytes: before.scannedBytes + answer.scannedBytes,
    remaining: answer.remaining ?? 0,
    keyPartition: before.keyPartition ?? answer.keyPartition ?? null,
    problem: null,
});
