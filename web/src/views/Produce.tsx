import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request, session } from "../api/client";
import { useApi } from "../api/hooks";
import { recordsUseRegistry } from "../api/registry";
import type { SubjectRow } from "../api/types";
import { route } from "../router";
import { count } from "../ui/format";
import { ActionDialog, Field } from "../ui/parts";
import { type Choice, choiceOf, fieldsOf, SchemaChoice } from "./SchemaChoice";

type Encoding = "text" | "hex" | "base64";

/** Writes records, one after the other, until it is closed. */
export function Produce({ topic, partitions, onClose }: { topic: string; partitions: number; onClose: () => void }): JSX.Element {
    const [partition, setPartition] = useState("");
    const [key, setKey] = useState("");
    const [value, setValue] = useState("");
    const [isNull, setNull] = useState(false);
    const [encoding, setEncoding] = useState<Encoding>("text");
    const [headers, setHeaders] = useState<{ key: string; value: string }[]>([]);
    const [written, setWritten] = useState<{ partition: number; offset: number } | null>(null);
    const listed = useApi<SubjectRow[]>(recordsUseRegistry() ? "/schemas" : null);
    const subjects = (listed.data ?? []).filter((row) => !row.deleted);
    const [choices, setChoices] = useState<{ key?: Choice; value?: Choice }>({});
    const schemaOf = (part: "key" | "value"): Choice =>
        choices[part] ?? choiceOf(subjects.find((row) => encoding === "text" && row.subject === `${topic}-${part}`)?.subject ?? "");
    const hintOf = (part: "key" | "value") => schemaOf(part).subject !== "" && `JSON, encoded with ${schemaOf(part).subject}`;

    // Until the subjects are known, a record could be sent without the topic's schema.
    const ready = !recordsUseRegistry() || listed.data !== null || listed.problem !== null;
    const change = (index: number, next: Partial<{ key: string; value: string }>) => setHeaders(headers.map((header, at) => (at === index ? { ...header, ...next } : header)));
    const work = async () => {
        setWritten(null);
        setWritten(await request("POST", `${route("topics", topic)}/messages`, {
            ...(partition === "" ? {} : { partition: Number(partition) }), key: key === "" ? null : key, value: isNull ? null : value, encoding, headers: headers.filter((header) => header.key !== ""),
            ...fieldsOf("key", schemaOf("key")), ...fieldsOf("value", schemaOf("value")),
        }));
    };
    return (
        <ActionDialog title={`Produce to ${topic}`} act="Produce" ready={ready} wide work={work} done={null} onClose={onClose}>
            <div class="row">
                <Field label="Key" hint={hintOf("key") || "Leave empty for a null key"}><input value={key} autofocus autocomplete="off" spellcheck={false} onInput={(event) => setKey(event.currentTarget.value)} /></Field>
                <Field label="Partition">
                    <select value={partition} onChange={(event) => setPartition(event.currentTarget.value)}>
                        <option value="">automatic</option>
                        {Array.from({ length: partitions }, (_, one) => <option key={one} value={one}>{one}</option>)}
                    </select>
                </Field>
                <Field label="Encoding">
                    <select value={encoding} onChange={(event) => setEncoding(event.currentTarget.value as Encoding)}><option value="text">text</option><option value="hex">hex</option><option value="base64">Base64</option></select>
                </Field>
            </div>
            <Field label="Value" hint={hintOf("value")}><textarea rows={8} value={value} disabled={isNull} spellcheck={false} onInput={(event) => setValue(event.currentTarget.value)} /></Field>
            <label class="check"><input type="checkbox" checked={isNull} onChange={(event) => setNull(event.currentTarget.checked)} />Null value (a tombstone, which deletes the key on a compacted topic)</label>
            {(subjects.length > 0 || session.value?.externalSchemaRegistry) && (["value", "key"] as const).map((part) => (
                <SchemaChoice key={part} part={part === "key" ? "Key" : "Value"} subjects={subjects} choice={schemaOf(part)}
                    onChange={(choice) => setChoices({ ...choices, [part]: choice })} />
            ))}
            <fieldset>
                <legend>Headers</legend>
                {headers.map((header, index) => (
                    <div key={index} class="row">
                        <input aria-label={`Name of header ${index + 1}`} placeholder="name" value={header.key} onInput={(event) => change(index, { key: event.currentTarget.value })} />
                        <input aria-label={`Value of header ${index + 1}`} placeholder="value" value={header.value} onInput={(event) => change(index, { value: event.currentTarget.value })} />
                    </div>
                ))}
                <div><button type="button" class="small" onClick={() => setHeaders([...headers, { key: "", value: "" }])}>Add a header</button></div>
            </fieldset>
            {written && <p role="status">Written to partition {written.partition} at offset {count(written.offset)}.</p>}
        </ActionDialog>
    );
}
