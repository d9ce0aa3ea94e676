import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { has, request } from "../api/client";
import { Editor } from "../ui/Editor";
import { Field } from "../ui/parts";

/** What is asked of a topic; all of it stands in the address. */
export interface Question { from: string; partition: string; limit: string; filter: string; format: string; live: boolean }

interface Props {
    question: Question;
    partitions: number | null;
    ask: (changes: Record<string, string | null>) => void;
    reload: () => void;
    produce: (() => void) | null;
    children: ComponentChildren;
}

const formats: [string, string][] = [["auto", "automatic"], ["text", "text"], ["json", "JSON"], ["hex", "hex"], ["msgpack", "MessagePack"], ["avro", "Avro"], ["protobuf", "Protobuf"]];

/** 2026-12-22T22:04 in local time, as the browser's field wants it. */
const local = (ms: number): string => new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);

/** Where to begin, which partition, the filter, and following. */
export function Toolbar({ question, partitions, ask, reload, produce, children }: Props): JSX.Element {
    const [kind, rest = ""] = question.from.split(/:(.*)/s);
    const choose = (next: string) => ask({ from: next === "offset" ? "offset:0" : next === "time" ? `time:${Date.now() - 3_600_000}` : next === "end" ? null : next });
    return (
        <div class="tools">
            {!question.live && (
                <>
                    <Field label="From">
                        <select value={kind} onChange={(event) => choose(event.currentTarget.value)}>
                            <option value="end">latest</option><option value="beginning">earliest</option><option value="offset">offset</option><option value="time">timestamp</option>
                        </select>
                    </Field>
                    {kind === "offset" && <Field label="Offset"><input type="number" class="short" min={0} value={rest} onChange={(event) => ask({ from: `offset:${Math.max(0, event.currentTarget.valueAsNumber || 0)}` })} /></Field>}
                    {kind === "time" && (
                        <Field label="Time"><input type="datetime-local" step={1} value={local(Number(rest) || Date.now())} onChange={(event) => event.currentTarget.value !== "" && ask({ from: `time:${new Date(event.currentTarget.value).getTime()}` })} /></Field>
                    )}
                </>
            )}
            <Field label="Partition">
                <select value={question.partition} onChange={(event) => ask({ partition: event.currentTarget.value || null })}>
                    <option value="">all</option>
                    {Array.from({ length: partitions ?? 0 }, (_, partition) => <option key={partition} value={partition}>{partition}</option>)}
                </select>
            </Field>
            <Field label="Format"><select value={question.format} onChange={(event) => ask({ as: event.currentTarget.value === "auto" ? null : event.currentTarget.value })}>{formats.map(([value, name]) => <option key={value} value={value}>{name}</option>)}</select></Field>
            <Filter now={question.filter} ask={(filter) => ask({ filter: filter || null })} />
            <div class="actions">
                {!question.live && <button type="button" onClick={reload}>Refresh</button>}
                {has("GET", "/topics/{topic}/tail") && <button type="button" aria-pressed={question.live} onClick={() => ask({ live: question.live ? null : "yes" })}>Follow</button>}
                {children}
                {produce && <button type="button" class="primary" onClick={produce}>Produce</button>}
            </div>
        </div>
    );
}

/** The filter is checked while it is written, and asked for on Enter. */
function Filter({ now, ask }: { now: string; ask: (filter: string) => void }): JSX.Element {
    const [text, setText] = useState(now);
    const [wrong, setWrong] = useState<{ problem: string | null; position: number | null }>({ problem: null, position: null });
    useEffect(() => setText(now), [now]);
    useEffect(() => {
        if (text.trim() === "" || !has("POST", "/filter/check")) {
            setWrong({ problem: null, position: null });
            return;
        }

        const abort = new AbortController();
        const timer = setTimeout(() => void request<typeof wrong>("POST", "/filter/check", { filter: text }, abort.signal).then(setWrong, () => undefined), 300);
        return () => {
            clearTimeout(timer);
            abort.abort();
        };
    }, [text]);
    return (
        <div class="field filter">
            <span>{wrong.problem ? <span class="is-critical" role="alert">{wrong.problem}</span> : text !== now ? "Filter: press Enter to apply" : "Filter"}</span>
            <Editor label="Filter" language="filter" text={text} onChange={setText} onEnter={() => ask(text.trim())} wrongAt={wrong.problem ? wrong.position : null}
                placeholder={'Search text, key == "a-17" or value.customer.id == 17'} />
        </div>
    );
}
