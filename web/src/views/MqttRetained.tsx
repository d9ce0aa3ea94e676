import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, query, request } from "../api/client";
import { useApi } from "../api/hooks";
import { type Retained, usePost } from "../api/mqtt";
import type { Schemas } from "../api/types";
import { route } from "../router";
import { Editor } from "../ui/Editor";
import { ago, bytes, time, visible } from "../ui/format";
import { ActionDialog, Copy, Dialog, Field, Omissions, Show } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { brief, ServerSearch, useSearch } from "./MqttParts";

/** The retained messages that match a topic filter. */
export function RetainedMessages(): JSX.Element {
    const filter = useSearch();
    const loaded = useApi<Schemas["RetainedList"]>(`/mqtt/retained${query({ filter })}`, 10_000);
    const [picked, setPicked] = useState<string | null>(null);
    const { data } = loaded;
    const topic: Column<Retained> = { id: "topic", head: "Topic", value: (one) => one.topic, title: (one) => brief(one.topic),
        cell: (one) => <button type="button" class="link" onClick={() => setPicked(one.topic)}>{brief(one.topic)}</button> };
    const empty = <p>{filter === "" ? "No retained messages." : "No retained messages match. Use + for one level, and # for the rest."}</p>;
    return (
        <>
            <ServerSearch label="Topic filter, such as sensors/#" of="message"
                shown={data?.messages.length ?? 0} matches={data?.matches ?? 0} />
            <Omissions sentences={data?.omissions ?? []} />
            <Show of={loaded}>
                {({ messages }) => (
                    <Table label="Retained messages" rows={messages} columns={[topic, ...columns]} rowKey={(one) => one.topic} sort="topic"
                        empty={empty} />
                )}
            </Show>
            {picked !== null && <RetainedDialog topic={picked} changed={loaded.reload} onClose={() => setPicked(null)} />}
        </>
    );
}

function RetainedDialog({ topic, changed, onClose }: { topic: string; changed: () => void; onClose: () => void }): JSX.Element {
    const [format, setFormat] = useState("auto");
    const [isDeleting, setDeleting] = useState(false);
    const loaded = usePost<Schemas["RetainedDetails"]>("/mqtt/retained/read", { topic, format });
    const name = brief(topic, 60);
    return isDeleting ? (
        <ActionDialog title={`Delete the retained message of ${name}`} act="Delete" danger done={`Deleted the retained message of ${name}`}
            work={() => request("POST", "/mqtt/retained/delete", { topic }).then(changed)} onClose={onClose}>
            <p>Current subscribers receive an empty message. The original record stays in its Kafka topic.</p>
        </ActionDialog>
    ) : (
        <Dialog title={name} wide onClose={onClose}>
            <Show of={loaded}>
                {({ kafkaTopic, timestampMs, headers, payload, masked }) => (
                    <div class="dialog-parts">
                        <dl class="pairs">
                            <dt>Time</dt><dd>{time(timestampMs, true)}</dd>
                            <dt>Kafka topic</dt><dd><a href={route("topics", kafkaTopic, "messages")}>{kafkaTopic}</a></dd>
                            {headers.map(({ key, value }, index) => [
                                <dt key={`name${index}`}>{brief(key, 40)}</dt>,
                                <dd key={`value${index}`} class="text">{brief(value?.text ?? "", 1000)}</dd>,
                            ])}
                            <dt>Size</dt><dd>{bytes(payload.bytes)}{payload.cut && ", of which only the start is shown"}</dd>
                        </dl>
                        {masked && <p class="muted">Masking rules apply to this topic.</p>}
                        <Field label="Payload format">
                            <select value={format} onChange={(event) => setFormat(event.currentTarget.value)}>
                                {["auto", "text", "hex"].map((one) => <option key={one} value={one}>{one}</option>)}
                            </select>
                        </Field>
                        <Editor label="Payload" language={payload.format === "json" ? "json" : "text"} text={visible(payload.text)} />
                        <div class="actions">
                            <Copy text={() => topic}>Copy topic</Copy>
                            {has("POST", "/mqtt/retained/delete")
                                && <button type="button" class="small danger" onClick={() => setDeleting(true)}>Delete</button>}
                        </div>
                    </div>
                )}
            </Show>
        </Dialog>
    );
}

const columns: Column<Retained>[] = [
    { id: "payload", head: "Payload", from: "medium", cell: (one) => visible(one.payload.text) },
    { id: "size", head: "Size", width: 6, number: true, value: (one) => one.payload.bytes, cell: (one) => bytes(one.payload.bytes) },
    { id: "time", head: "Published", width: 7.5, from: "wide", value: (one) => one.timestampMs, title: (one) => time(one.timestampMs),
        cell: (one) => ago(one.timestampMs) },
];
