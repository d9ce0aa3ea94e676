import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { request } from "../api/client";
import { useAction } from "../api/hooks";
import type { LinkResult } from "../api/links";
import { route } from "../router";
import { count, plural } from "../ui/format";
import { Dialog, Failure, Field, Skeleton } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

const maxRows = 10;
const pollMs = 200;
const texts = {
    promote: { act: "Promote", lost: "Lag",
        advice: "Stop the source's producers and consumers first. The topics accept writes once they have caught up." },
    failover: { act: "Fail over", lost: "Missing",
        advice: "The topics accept writes without waiting for the source. Records that have not been mirrored will be missing here." },
};

interface Props { link: string; topic: string | undefined; verb: keyof typeof texts; onClose: () => void }

/** Previews a promotion or a failover, runs it once it is confirmed, and reports the outcome. */
export function LinkSwitch({ link, topic, verb, onClose }: Props): JSX.Element {
    const { busy, problem, run } = useAction();
    const [closed] = useState(() => new AbortController());
    const [result, setResult] = useState<LinkResult | null>(null);
    const [phase, setPhase] = useState<"preview" | "started" | "done">("preview");
    const [typed, setTyped] = useState("");
    const { act, lost, advice } = texts[verb];
    const name = topic ?? link;
    const send = async (search = "") => {
        const response = await request<LinkResult>("POST", route("links", link, verb) + search, { topic }, closed.signal);
        setResult(response);
        return response;
    };
    useEffect(() => {
        void run(async () => void await send("?dryRun"));
        return () => closed.abort();
    }, []);
    const submit = (event: Event) => {
        event.preventDefault();
        void run(async () => {
            while ((await send()).pending.length > 0) {
                setPhase("started");
                await new Promise((resolve) => setTimeout(resolve, pollMs));
            }

            setPhase("done");
        });
    };
    return (
        <Dialog title={`${act} ${name}`} wide onClose={onClose}>
            <form onSubmit={submit}>
                <p role="status">
                    {phase === "preview" ? `${advice} Mirroring ends permanently.`
                        : phase === "started" ? "The switch is in progress, and continues if you close this dialog."
                        : <strong>The switch is complete. Point the clients at this cluster.</strong>}
                </p>
                {result ? <Outcome result={result} lost={lost} /> : !problem && <Skeleton rows={3} />}
                {problem && <Failure problem={problem} />}
                {phase === "preview" && (
                    <Field label={`Type its name to confirm: ${name}`}>
                        <input value={typed} autocomplete="off" spellcheck={false} onInput={(e) => setTyped(e.currentTarget.value)} />
                    </Field>
                )}
                <footer>
                    <button type="button" onClick={onClose}>{{ preview: "Cancel", started: "Hide", done: "Done" }[phase]}</button>
                    {phase !== "done" && (
                        <button type="submit" class="danger" disabled={busy || !result || typed !== name}>{busy ? "Working…" : act}</button>
                    )}
                </footer>
            </form>
        </Dialog>
    );
}

function Outcome({ result: { topics, partitions, pending, warnings }, lost }: { result: LinkResult; lost: string }): JSX.Element {
    const unknown = partitions.filter((one) => one.lostRecords === null).length;
    const total = partitions.reduce((sum, one) => sum + (one.lostRecords ?? 0), 0);
    const worst = [...partitions].sort((a, b) => (b.lostRecords ?? Number.MAX_VALUE) - (a.lostRecords ?? Number.MAX_VALUE));
    const notes = [...warnings, ...pending.slice(0, maxRows)];
    const columns: Column<LinkResult["partitions"][number]>[] = [
        { id: "partition", head: "Partition", title: (one) => one.topic, cell: (one) => `${one.topic}-${one.partition}` },
        { id: "switch", head: "Switch offset", width: 9, from: "medium", number: true, cell: (one) => count(one.switchOffset) },
        { id: "lost", head: lost, width: 8, number: true, cell: (one) => (one.lostRecords === null ? "unknown" : count(one.lostRecords)) },
        { id: "open", head: "Open transactions", width: 11, from: "medium", number: true, cell: (one) => count(one.openTransactions) },
    ];
    return (
        <>
            <p>
                {plural(topics.length, "topic")}, {plural(partitions.length, "partition")}. {lost} when the source last responded:{" "}
                <strong>
                    {unknown > 0 && unknown === partitions.length ? "unknown"
                        : `${plural(total, "record")}${unknown > 0 ? `, and unknown for ${plural(unknown, "partition")}` : ""}`}
                </strong>.
            </p>
            <Table label="Switched partitions" rows={worst.slice(0, maxRows)} columns={columns}
                rowKey={(one) => `${one.topic}-${one.partition}`} />
            {worst.length > maxRows && <p class="muted">The table shows the {maxRows} partitions that are furthest behind.</p>}
            {notes.length > 0 && <div class="health warning"><ul>{notes.map((note) => <li key={note}>{note}</li>)}</ul></div>}
        </>
    );
}
