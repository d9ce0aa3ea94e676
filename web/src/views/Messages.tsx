import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { has, query } from "../api/client";
import { type StreamState, useEvents } from "../api/hooks";
import type { Message, Problem } from "../api/types";
import { route, setParams, useParam } from "../router";
import { bytes, count, plural, time, visible } from "../ui/format";
import { Failure, Skeleton } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { type Pages, usePages } from "./messagePages";
import { type Question, Toolbar } from "./MessageTools";
import { Produce } from "./Produce";
import { Record } from "./Record";
import { TransferActions } from "./Transfer";

/** How many records the page keeps while it follows a topic. */
const keptLive = 1000;

/** The records of a topic: a page of them, filtered at the node, or those that come now. */
export function Messages({ topic, partitions }: { topic: string; partitions: number | null }): JSX.Element {
    const [from] = useParam("from", "end");
    const [partition] = useParam("partition");
    const [limit] = useParam("limit", "100");
    const [filter] = useParam("filter");
    const [format] = useParam("as", "auto");
    const [live] = useParam("live");
    const [everywhere] = useParam("everywhere");
    const [picked, setPicked] = useParam("record");
    const [produces, setProduces] = useState(false);
    const question: Question = { from, partition, limit, filter, format, live: live !== "" };
    const path = `${route("topics", topic)}/messages`;
    const asked = query({ from, partition, limit, filter, key: format, value: format,
        locate: (filter !== "" && everywhere === "") || null });
    const tail = useTail(question.live ? `${route("topics", topic)}/tail${query({ partition, filter, key: format, value: format })}` : null);
    const pages = usePages(path, asked, from === "end", question.live && tail.state !== "refused"); // a page of records says why a stream is refused
    const records = question.live ? tail.records : pages.records;
    const isSearching = pages.busy && filter !== "" && !question.live;
    const shown = useMemo(() => records?.find((record) => id(record) === picked) ?? null, [records, picked]);

    return (
        <>
            <Toolbar question={question} partitions={partitions} ask={(changes) => setParams({ ...changes, record: null, everywhere: null })} reload={pages.reload}
                produce={has("POST", "/topics/{topic}/messages") ? () => setProduces(true) : null}>
                <TransferActions topic={topic} question={question} records={records ?? []} changed={pages.reload} />
            </Toolbar>
            {question.live && <Following tail={tail} />}
            {question.live && tail.problem && <Failure problem={tail.problem} />}
            {pages.problem && <Failure problem={pages.problem} retry={pages.reload} />}
            {isSearching && <Searching pages={pages} />}
            <div class={`messages ${shown ? "split" : ""}`}>
                <div>
                    {records === null ? !pages.problem && (pages.isCanceled ? <p class="muted">The search was canceled.</p> : <Skeleton />)
                        : <Table label="Records" rows={records} columns={shown ? columns.filter((column) => column.id !== "size") : columns} rowKey={id} picked={picked} onPick={(record) => setPicked(id(record) === picked ? "" : id(record))}
                            empty={question.live ? <p>Waiting for the next record…</p> : <Nothing question={question} more={pages.more !== null} />} />}
                    {!question.live && !isSearching && records !== null
                        && <Reached pages={pages} backwards={from === "end"} isSearch={filter !== ""} />}
                </div>
                {shown && <Record topic={topic} record={shown} changed={pages.reload} onClose={() => setPicked("")} />}
            </div>
            {produces && <Produce topic={topic} partitions={partitions ?? 1} onClose={() => { setProduces(false); pages.reload(); }} />}
        </>
    );
}

const id = (record: Message): string => `${record.partition}:${record.offset}`;

/** What a cell shows of a value: its beginning in one line. */
const beginning = (shown: Message["key"]): JSX.Element | string => (shown === null ? <span class="muted">null</span> : shown.text === "" ? <span class="muted">empty</span> : visible(shown.text.slice(0, 400).replace(/\n\s*/g, shown.format === "text" ? " " : "")));

const columns: Column<Message>[] = [
    { id: "time", head: "Time", width: 8.6, from: "medium", cell: (record) => <span class="figures">{time(record.timestampMs, true)}</span>, title: (record) => `${new Date(record.timestampMs).toISOString()}, set by the ${record.timestampType === "append" ? "broker" : "producer"}` },
    { id: "partition", head: "Part.", width: 3.9, number: true, cell: (record) => record.partition },
    { id: "offset", head: "Offset", width: 6.5, number: true, cell: (record) => count(record.offset) },
    { id: "key", head: "Key", width: 10, cell: (record) => beginning(record.key) },
    // A button, so that the keyboard reaches the record; the click itself belongs to the row.
    { id: "value", head: "Value", cell: (record) => <button type="button" class="link mono">{beginning(record.value)}</button> },
    { id: "size", head: "Size", width: 5.5, from: "medium", number: true, cell: (record) => bytes((record.value?.bytes ?? 0) + (record.key?.bytes ?? 0)) },
];

interface Tail { records: Message[]; seen: number; dropped: { records: number; bytes: number }; state: StreamState | null; problem: Problem | null; paused: boolean; pause: () => void }

/** The newest records first. They are drawn four times a second however many come. */
function useTail(path: string | null): Tail {
    const [paused, setPaused] = useState(false);
    const [stream, setStream] = useState<StreamState | null>(null);
    const [problem, setProblem] = useState<Problem | null>(null);
    const [state, setState] = useState({ records: [] as Message[], seen: 0, dropped: { records: 0, bytes: 0 } });
    const come = useRef<Message[]>([]);
    useEffect(() => {
        come.current = [];
        setProblem(null);
        setStream(null);
        setState({ records: [], seen: 0, dropped: { records: 0, bytes: 0 } });
        const timer = path === null ? 0 : window.setInterval(() => {
            const fresh = come.current;
            if (fresh.length > 0) {
                come.current = [];
                setState((state) => ({ ...state, records: [...fresh.reverse(), ...state.records].slice(0, keptLive), seen: state.seen + fresh.length }));
            }
        }, 250);
        return () => window.clearInterval(timer);
    }, [path]);
    useEvents(paused || problem ? null : path, {
        record: (data) => come.current.push(data as Message),
        dropped: (data) => {
            const { records, bytes } = data as Tail["dropped"];
            setState((state) => ({ ...state, dropped: { records: state.dropped.records + records, bytes: state.dropped.bytes + bytes } }));
        },
        problem: (data) => setProblem(data as Problem),
    }, setStream);
    return { ...state, state: stream, problem, paused, pause: () => setPaused(!paused) };
}

const Following = ({ tail }: { tail: Tail }): JSX.Element => (
    <div class="tools">
        <button type="button" class="small" aria-pressed={tail.paused} onClick={tail.pause}>{tail.paused ? "Resume" : "Pause"}</button>
        <span class="muted figures">
            {tail.paused ? "Paused" : tail.problem || tail.state === "refused" ? "Stopped" : tail.state === null ? "Connecting…" : tail.state === "open" ? "Following" : "Connection lost. Reconnecting…"} · {plural(tail.seen, "record")}
            {tail.seen > keptLive && `, showing the latest ${count(keptLive)}`}
            {tail.dropped.records > 0 && <span class="is-warning"> · {plural(tail.dropped.records, "record")} ({bytes(tail.dropped.bytes)}) skipped because of the rate limit. Add a filter to reduce the rate.</span>}
        </span>
    </div>
);

const Nothing = ({ question, more }: { question: Question; more: boolean }): JSX.Element => (
    <p>{more ? "No matching records so far." : question.filter !== "" ? "No records match the filter." : question.from === "end" || question.from === "beginning" ? "No records yet." : "No records after this position."}</p>
);

/** The progress of a search, and the button that cancels it. */
function Searching({ pages }: { pages: Pages }): JSX.Element {
    const total = pages.scanned + pages.remaining;
    return (
        <p class="reached muted figures" role="status">
            {total > 0 ? <progress aria-label="Search progress" max={total} value={pages.scanned} />
                : <progress aria-label="Search progress" />}
            Searching…{total > 0 && ` ${count(pages.scanned)} of about ${plural(total, "record")} (${bytes(pages.scannedBytes)})`}
            {" "}<button type="button" class="small" onClick={pages.cancel}>Cancel</button>
        </p>
    );
}

function Reached({ pages, backwards, isSearch }: { pages: Pages; backwards: boolean; isSearch: boolean }): JSX.Element {
    const found = pages.records?.length ?? 0;
    const widen = () => setParams({ everywhere: "yes" });
    const next = pages.busy ? "Loading…" : isSearch ? "Continue the search" : backwards ? "Load older" : "Load newer";
    return (
        <p class="reached muted figures" role="status">
            {plural(found, "record")}{pages.scanned > found && ` of ${count(pages.scanned)} scanned (${bytes(pages.scannedBytes)})`}
            {pages.keyPartition !== null && ` in partition ${pages.keyPartition}, to which the key hashes`}.
            {pages.more !== null && <> <button type="button" class="small" disabled={pages.busy} onClick={pages.next}>{next}</button></>}
            {pages.keyPartition !== null
                && <> <button type="button" class="small" onClick={widen}>Search all partitions</button></>}
        </p>
    );
}
