import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request } from "../api/client";
import { useAction } from "../api/hooks";
import { deathOf, fieldText, type Queue, type QueueMessage, type Subqueue } from "../api/queues";
import { bytes, count, plural, visible } from "../ui/format";
import { Copy, Dialog, Failure, Section, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

const maxMessages = 50;
const maxBodyBytes = 65_536;

type Row = QueueMessage & { position: number };

interface Props { path: string; queue: Queue; part: Subqueue; onPart: (part: Subqueue) => void }

/** The oldest messages. They are read only on request, because that needs the Read permission. */
export function QueueMessages({ path, queue: { service_bus: entity }, part, onPart }: Props): JSX.Element {
    const [rows, setRows] = useState<Row[] | null>(null);
    const [picked, setPicked] = useState<Row | null>(null);
    const { busy, problem, run } = useAction();
    const peek = () => void run(async () => {
        const messages = await request<QueueMessage[]>(
            "GET", `${path}/peek?count=${maxMessages}&truncate=${maxBodyBytes}&subqueue=${part}`);
        setRows(messages.map((message, index) => ({ ...message, position: index + 1 })));
    });
    const columns: Column<Row>[] = [
        { id: "position", head: "No.", width: 3.5, number: true, cell: (row) => (
            <button type="button" class="link" aria-label={`Show message ${row.position}`} onClick={() => setPicked(row)}>
                {row.position}
            </button>
        ) },
        ...entity ? entityColumns : queueColumns,
        { id: "body", head: "Body", cell: (row) => <code>{visible(row.payload.slice(0, 200))}</code> },
        { id: "size", head: "Size", width: 6, from: "medium", number: true, cell: (row) => bytes(row.payload_bytes) },
    ];
    const aside = (
        <div class="actions">
            {entity && (
                <select aria-label="Subqueue" value={part} onChange={(event) => onPart(event.currentTarget.value as Subqueue)}>
                    <option value="">Active, deferred and scheduled</option>
                    <option value="dead-letters">Dead letters</option>
                    <option value="transfer-dead-letters">Transfer dead letters</option>
                </select>
            )}
            <button type="button" class="small" disabled={busy} onClick={peek}>{rows ? "Peek again" : "Peek"}</button>
        </div>
    );
    const [which, following] = [entity ? "messages" : "ready messages", rows?.at(-1)?.message_count ?? 0];
    return (
        <Section title="Messages" aside={aside}>
            {problem && <Failure problem={problem} />}
            {rows === null ? <p class="muted">Peek shows the oldest {which}, and leaves the queue unchanged.</p> : (
                <Table label="Messages" rows={rows} columns={columns} rowKey={(row) => String(row.position)} onPick={setPicked}
                    empty={<p>No {which}.</p>} />
            )}
            {rows && following > 0 && <p class="muted">The oldest {count(rows.length)} of {plural(rows.length + following, "message")}.</p>}
            {picked && <MessageDialog message={picked} onClose={() => setPicked(null)} />}
        </Section>
    );
}

const queueColumns: Column<Row>[] = [
    { id: "key", head: "Routing key", width: 11, from: "medium", title: (row) => row.routing_key, cell: (row) => visible(row.routing_key) },
    { id: "death", head: "Dead letter from", width: 13, from: "wide", title: origin, cell: origin },
];

const entityColumns: Column<Row>[] = [
    { id: "sequence", head: "Sequence", width: 6.5, from: "medium", number: true, cell: (row) => count(row.service_bus?.sequence_number) },
    { id: "state", head: "State or reason", width: 15, from: "medium", title: stateOf, cell: stateOf },
];

function stateOf({ properties, service_bus: details }: QueueMessage): string {
    return visible(fieldText(properties.headers?.["DeadLetterReason"] ?? details?.state ?? ""));
}

function origin(message: QueueMessage): string {
    const death = deathOf(message);
    return death ? visible(`${death.queue} (${death.reason})`) : "";
}

function MessageDialog({ message, onClose }: { message: Row; onClose: () => void }): JSX.Element {
    const { headers = {}, ...properties } = message.properties;
    const fields = [
        ...Object.entries(message.service_bus ?? { exchange: message.exchange || "(default)", "routing key": message.routing_key }),
        ...Object.entries(properties), ...Object.entries(headers),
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
