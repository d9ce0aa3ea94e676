import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { address, has } from "../api/client";
import { useApi } from "../api/hooks";
import { recordsUseRegistry } from "../api/registry";
import type { Message, Overview, Shown } from "../api/types";
import { route } from "../router";
import { Editor } from "../ui/Editor";
import { bytes, count, time, visible } from "../ui/format";
import { Copy, Tag } from "../ui/parts";
import { pretty, quoted } from "../ui/text";
import { RecordActions } from "./Transfer";

/** One record with all that it has. */
export function Record({ topic, record, changed, onClose }: { topic: string; record: Message; changed: () => void; onClose: () => void }): JSX.Element {
    const { partition, offset, key, value } = record;
    const nodes = useApi<Overview>(has("GET", "/overview") ? "/overview" : null).data?.nodes;
    const at = nodes?.find((node) => node.alive && node.address !== "")?.address ?? "127.0.0.1:9092";
    return (
        <aside class="record" aria-label={`Record ${offset} of partition ${partition}`}>
            <header>
                <h2 class="figures">Partition {partition}, offset {count(offset)}</h2>
                <button type="button" class="small" onClick={onClose}>Close</button>
            </header>
            <dl class="pairs">
                <dt>Time</dt><dd>{time(record.timestampMs, true)} <span class="muted">set by the {record.timestampType === "append" ? "broker" : "producer"}</span></dd>
                <dt>Key</dt><dd class="text">{key === null ? <span class="muted">null</span> : <>{visible(key.text)} <SchemaTag of={key} /></>}</dd>
                {record.headers.map((header, index) => [
                    <dt key={`h${index}`}>{visible(header.key)}</dt>, <dd key={`v${index}`} class="text">{header.value === null ? <span class="muted">null</span> : visible(header.value.text)}</dd>,
                ])}
            </dl>
            {record.masked && <p class="muted">Masking rules apply to this topic.</p>}
            {value === null ? <p class="muted">The value is null (a tombstone, which deletes the key on a compacted topic).</p>
                : <Value value={value} file={has("GET", "/topics/{topic}/messages/{partition}/{offset}/value") && !record.masked ? { name: `${topic}-${partition}-${offset}`, link: address(`${route("topics", topic, "messages", partition, offset)}/value`) } : null} />}
            <div class="actions copies">
                <span class="muted">Copy</span>
                {value !== null && <Copy text={() => value.text}>value</Copy>}
                <Copy text={() => `kcat -b ${at} -C -t ${quoted(topic)} -p ${partition} -o ${offset} -c 1`}>as kcat</Copy>
                <Copy text={() => `actorbroker consume --bootstrap-server ${at} --topic ${quoted(topic)} --partition ${partition} --offset ${offset} --max-messages 1`}>as actorbroker</Copy>
                <Copy text={() => csharp(at, topic, partition, offset)}>as C#</Copy>
            </div>
            <RecordActions topic={topic} record={record} changed={changed} />
        </aside>
    );
}

function SchemaTag({ of: { schema, format } }: { of: Shown }): JSX.Element | null {
    const id = format !== "hex" && recordsUseRegistry() && /^id (\d+)$/.exec(schema ?? "")?.[1];
    return schema ? <Tag>{id ? <a href={`/schemas?id=${id}`}>{schema}</a> : schema}</Tag> : null;
}

function Value({ value, file }: { value: Shown; file: { name: string; link: string } | null }): JSX.Element {
    const json = value.format === "json" || value.format === "avro" || value.format === "protobuf" || value.format === "msgpack";
    const [raw, setRaw] = useState(false);
    return (
        <>
            <div class="section-head">
                <h3>Value <Tag>{value.format}</Tag><SchemaTag of={value} /></h3>
                <span class="muted figures">{bytes(value.bytes)}{value.cut && `, showing the first ${bytes(value.text.length)}`}{json && <> · <button type="button" class="link" onClick={() => setRaw(!raw)}>{raw ? "Formatted" : "Raw"}</button></>}{file && <> · <a download={file.name} href={file.link}>Download</a></>}</span>
            </div>
            <Editor label="Value" language={json && !value.cut ? "json" : "text"} text={visible(json && !raw ? pretty(value.text) : value.text)} />
        </>
    );
}

const csharp = (at: string, topic: string, partition: number, offset: number): string => `await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = "${at}" });
consumer.Assign([new(new TopicPartition(${JSON.stringify(topic)}, ${partition}), ${offset})]);
Console.WriteLine((await consumer.ConsumeAsync()).ValueText);`;
