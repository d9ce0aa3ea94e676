import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request } from "../api/client";
import { useAction } from "../api/hooks";
import { deathOf, fieldText, type QueueMessage } from "../api/queues";
import { bytes, count, plural, visible } from "../ui/format";
import { Copy, Dialog, Failure, Section, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

const maxMessages = 50;
const maxBodyBytes = 65_536;

type Row = QueueMessage & { position: number };

/** The oldest ready messages. They are read only on request, because that needs the Read permission. */
export function QueueMessages({ path, ready }: { path: string; ready: number }): JSX.Element {
    const [rows, setRows] = useState<Row[] | null>(null);
    const [picked, setPicked] = useState<Row | null>(null);
    const { busy, problem, run } = useAction();
    const peek = () => void run(async () => {
        const messages = await request<QueueMessage[]>("GET", `${path}/peek?count=${maxMessages}&truncate=${maxBodyBytes}`);
        setRows(messages.map((message, index) => ({ ...message, position: index + 1 })));
    });
    const columns: Column<Row>[] = [
        { id: "position", head: "No.", width: 3.5, number: true, cell: (row) => (
            <button type="button" class="link" aria-label={`Show message ${row.position}`} onClick={() => setPicked(row)}>
                {row.position}
            </button>
        ) },
        { id: "key", head: "Routing key", width: 11, from: "medium", title: (row) => row.routing_key,
            cell: (row) => visible(row.routing_key) },
        { id: "death", head: "Dead letter from", width: 13, from: "wide", title: origin, cell: origin },
        { id: "body", head: "Body", cell: (row) => <code>{visible(row.payload.slice(0, 200))}</code> },
        { id: "size", head: "Size", width: 6, from: "medium", number: true, cell: (row) => bytes(row.payload_bytes) },
    ];
    const aside = <button type="button" class="small" disabled={busy} onClick={peek}>{rows ? "Peek again" : "Peek"}</button>;
    return (
        <Section title="Messages" aside={aside}>
            {problem && <Failure problem={problem} />}
            {rows === null ? <p class="muted">Peek shows the oldest ready messages, and leaves the queue unchanged.</p> : (
                <Table label="Messages" rows={rows} columns={columns} rowKey={(row) => String(row.position)} onPick={setPicked}
                    empty={<p>No ready messages.</p>} />
            )}
            {rows && rows.length > 0 && ready > rows.length
                && <p class="muted">The oldest {count(rows.length)} of {plural(ready, "message")}.</p>}
            {picked && <MessageDialog message={picked} onClose={() => setPicked(null)} />}
        </Section>
    );
}

function origin(message: QueueMessage): string {
    const death = deathOf(message);
    return death ? visible(`${death.queue} (${death.reason})`) : "";
}

function MessageDialog({ message, onClose }: { message: Row; onClose: () => void }): JSX.Element {
    const { headers = {}, ...properties } = message.properties;
    const fields = [
        ["exchange", message.exchange || "(default)"], ["routing key", message.routing_key], ...Object.entries(properties),
        ...Object.entries(headers),
    ] as [string, unknown][];
    return (
        <Dialog title={`Message ${message.position}`} wide onClose={onClose}>
            <form method="dialog">
                <dl class="pairs">
                    {fields.map(([name, value], index) => [
                        <dt key={`n${index}`}>{visible(name)}</dt>, <dd key={`v${index}`} class="text">{visible(fieldText(value))}</dd>,
                    ])}
                </dl>
                <div class="section-head">
                    <h3>
                        Body {message.payload_encoding === "base64" && <Tag>Base64</Tag>}{message.redelivered && <Tag>redelivered</Tag>}
                    </h3>
                    <span class="muted figures">
                        {bytes(message.payload_bytes)}{message.payload_bytes > maxBodyBytes && `, showing the first ${bytes(maxBodyBytes)}`}
                    </span>
                </div>
                <p class="text">{visible(message.payload)}</p>
                <div><Copy text={() => message.payload}>Copy the body</Copy></div>
            </form>
        </Dialog>
    );
}
