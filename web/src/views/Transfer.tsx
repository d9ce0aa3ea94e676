import type { JSX } from "preact";
import { useEffect, useId, useState } from "preact/hooks";
import { address, has, query, request } from "../api/client";
import { useApi } from "../api/hooks";
import type { Message, Schemas, TopicRow } from "../api/types";
import { route } from "../router";
import { count, plural } from "../ui/format";
import { ActionDialog, Field, say } from "../ui/parts";
import { ImportDialog } from "./ImportDialog";
import { type Keep, KeepOptions } from "./KeepOptions";
import type { Question } from "./MessageTools";

type CopyResult = Schemas["RecordCopyResult"];
interface DialogProps { topic: string; onClose: () => void }
/** The listed records, and the search that found them. A single record has no search. */
interface Results { records: Message[]; question: Question | null }

const listed = (records: Message[]) => ({ records: records.map(({ partition, offset }) => ({ partition, offset })) });
const matching = ({ from, partition, filter, live }: Question) =>
    ({ from: live || from === "end" ? "beginning" : from, partition: partition === "" ? null : Number(partition), filter });

/** The toolbar buttons that export, import and copy records. */
export function TransferActions({ topic, changed, ...results }: Results & { topic: string; changed: () => void }): JSX.Element {
    // The results are captured when a dialog opens, because a live tail keeps changing them.
    const [dialog, setDialog] = useState<{ name: string; results: Results } | null>(null);
    const button = (name: string) => <button type="button" onClick={() => setDialog({ name, results })}>{name}</button>;
    const close = () => {
        setDialog(null);
        changed();
    };
    return (
        <>
            {has("GET", "/topics/{topic}/export") && button("Export")}
            {has("POST", "/topics/{topic}/import") && button("Import")}
            {has("POST", "/topics/{topic}/copy") && button("Copy to topic")}
            {dialog?.name === "Export" && <ExportDialog topic={topic} {...dialog.results} onClose={() => setDialog(null)} />}
            {dialog?.name === "Import" && <ImportDialog topic={topic} onClose={close} />}
            {dialog?.name === "Copy to topic" && <CopyDialog topic={topic} {...dialog.results} onClose={close} />}
        </>
    );
}

/** The buttons that resend or copy one record. */
export function RecordActions({ topic, record, changed }: { topic: string; record: Message; changed: () => void }): JSX.Element | null {
    const [dialog, setDialog] = useState<"resend" | "copy" | null>(null);
    const close = () => setDialog(null);
    const resend = async () => {
        const body = { to: topic, selection: listed([record]), keepPartitions: true };
        if ((await request<CopyResult>("POST", route("topics", topic, "copy"), body)).records === 0) {
            throw new Error("The record no longer exists.");
        }

        changed();
    };
    return !has("POST", "/topics/{topic}/copy") ? null : (
        <div class="actions">
            <button type="button" class="small" onClick={() => setDialog("resend")}>Resend</button>
            <button type="button" class="small" onClick={() => setDialog("copy")}>Copy record to topic</button>
            {dialog === "copy" && <CopyDialog topic={topic} records={[record]} question={null} onClose={close} />}
            {dialog === "resend" && (
                <ActionDialog title="Resend record" act="Resend" work={resend} done="Record resent" onClose={close}>
                    <p>
                        This appends a copy of the record at offset {count(record.offset)} to partition {record.partition} of {topic}.
                        All consumer groups will receive it again.
                    </p>
                </ActionDialog>
            )}
        </div>
    );
}

function download(url: string, name: string): void {
    Object.assign(document.createElement("a"), { href: url, download: name }).click();
}

function ExportDialog({ topic, records, question, onClose }: DialogProps & Results): JSX.Element {
    const [all, setAll] = useState(records.length === 0);
    const [format, setFormat] = useState("jsonl");
    const [decode, setDecode] = useState(false);
    const path = route("topics", topic, "export");
    const work = async () => {
        if (all && question) {
            // The browser streams this download to disk but hides error messages, so check the filter and partitions first.
            await request("POST", path, { ...matching(question), from: `offset:${Number.MAX_SAFE_INTEGER}` });
            download(address(path + query({ format, decode, ...matching(question) })), `${topic}.${format}`);
        } else {
            const url = URL.createObjectURL(await request<Blob>("POST", path + query({ format, decode }), listed(records)));
            download(url, `${topic}.${format}`);
            setTimeout(() => URL.revokeObjectURL(url), 60_000);
        }
    };
    return (
        <ActionDialog title={`Export from ${topic}`} act="Export" work={work} done="Download started" onClose={onClose}>
            <Scope records={records} all={all} onChange={setAll} />
            <Field label="File format">
                <select value={format} onChange={(event) => setFormat(event.currentTarget.value)}>
                    <option value="jsonl">JSON Lines</option>
                    <option value="csv">CSV</option>
                </select>
            </Field>
            <label class="check">
                <input type="checkbox" checked={decode} onChange={(event) => setDecode(event.currentTarget.checked)} />
                Decode records that have a schema to JSON
            </label>
            {decode && <p class="is-warning">Importing this file produces plain JSON, not the original bytes.</p>}
            <p class="muted">The file contains complete keys, values and headers, with binary data in Base64.</p>
            {records.some((record) => record.masked) && <p class="is-warning">Masked fields are exported as ***.</p>}
        </ActionDialog>
    );
}

function CopyDialog({ topic, records, question, onClose }: DialogProps & Results): JSX.Element {
    const list = useId();
    const topics = useApi<TopicRow[]>("/topics").data ?? [];
    const [to, setTo] = useState("");
    const [all, setAll] = useState(records.length === 0);
    const [keep, setKeep] = useState<Keep>({ keepPartitions: false, keepTimestamps: false });
    const [progress, setProgress] = useState("");
    const [closed] = useState(() => new AbortController());
    useEffect(() => () => closed.abort(), [closed]);
    const work = async () => {
        let selection: object | null = all && question ? matching(question) : listed(records);
        let copied = 0;
        // A request in flight always finishes, so that the reported count is exact.
        while (selection !== null && !closed.signal.aborted) {
            const result: CopyResult = await request("POST", route("topics", topic, "copy"), { to: to.trim(), selection, ...keep });
            copied += result.records;
            selection = result.next;
            setProgress(`${plural(copied, "record")} copied, ${count(result.remaining)} left to scan`);
        }

        say(`${selection === null ? "Copied" : "Stopped after copying"} ${plural(copied, "record")} to ${to}`);
        if (!closed.signal.aborted) {
            onClose();
        }
    };
    const suggestions = topics.filter(({ name, internal }) => !internal && name.includes(to)).slice(0, 50);
    return (
        <ActionDialog title={`Copy from ${topic}`} act="Copy" ready={to.trim() !== ""} work={work} done={null} onClose={onClose}>
            <Field label="Destination topic" hint="The topic must exist. Choose the source topic to resend the records.">
                <input value={to} list={list} autofocus autocomplete="off" onInput={(event) => setTo(event.currentTarget.value)} />
            </Field>
            <datalist id={list}>{suggestions.map(({ name }) => <option key={name} value={name} />)}</datalist>
            {question && <Scope records={records} all={all} onChange={setAll} />}
            <KeepOptions keep={keep} onChange={setKeep} />
            {progress && <p role="status">{progress}</p>}
        </ActionDialog>
    );
}

function Scope({ records, all, onChange }: { records: Message[]; all: boolean; onChange: (all: boolean) => void }): JSX.Element {
    return (
        <Field label="Records" hint={all && "Uses the current search. Skips aborted records and stops at an open transaction."}>
            <select value={all ? "all" : "listed"} onChange={(event) => onChange(event.currentTarget.value === "all")}>
                <option value="listed" disabled={records.length === 0}>{plural(records.length, "listed record")}</option>
                <option value="all">All matching records</option>
            </select>
        </Field>
    );
}
