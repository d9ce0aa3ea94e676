import type { JSX } from "preact";
import { useId } from "preact/hooks";
import { useApi } from "../api/hooks";
import { formatOf, languageOf, registryPath, type SchemaVersion, textOf } from "../api/registry";
import type { SubjectRow } from "../api/types";
import { Editor } from "../ui/Editor";
import { visible } from "../ui/format";
import { Field } from "../ui/parts";

/** The schema that encodes a key or value. Empty fields mean no schema, the latest version and the first message. */
export interface Choice { subject: string; version: string; messageType: string }

export const choiceOf = (subject: string): Choice => ({ subject, version: "", messageType: "" });

/** The fields of a produce request that select a schema. */
export const fieldsOf = (part: "key" | "value", { subject, version, messageType }: Choice): object => subject === "" ? {} : {
    [`${part}Subject`]: subject, [`${part}Version`]: version === "" ? null : Number(version), [`${part}MessageType`]: messageType || null,
};

interface Props { part: "Key" | "Value"; subjects: SubjectRow[]; choice: Choice; onChange: (choice: Choice) => void }

export function SchemaChoice({ part, subjects, choice, onChange }: Props): JSX.Element {
    const list = useId();
    const { subject, version, messageType } = choice;
    const known = subjects.find((row) => row.subject === subject);
    const entry = useApi<SchemaVersion>(known ? registryPath("subjects", subject, "versions", version || "latest") : null).data;
    const suggestions = subjects.filter((row) => row.subject.includes(subject)).slice(0, 50);
    const type = entry ? formatOf(entry) : known?.schemaType;
    return (
        <div class="field">
            <div class="row">
                <Field label={`${part} subject`}>
                    <input value={subject} list={list} placeholder="no schema" autocomplete="off" spellcheck={false}
                        onInput={(event) => onChange(choiceOf(event.currentTarget.value))} />
                </Field>
                {subject !== "" && (
                    <Field label={`${part} schema version`}>
                        <input type="number" min={1} value={version} placeholder="latest"
                            onInput={(event) => onChange({ ...choice, version: event.currentTarget.value })} />
                    </Field>
                )}
                {subject !== "" && (type === undefined || type === "PROTOBUF" || messageType !== "") && (
                    <Field label={`${part} message type (Protobuf)`}>
                        <input value={messageType} placeholder="the first message" spellcheck={false}
                            onInput={(event) => onChange({ ...choice, messageType: event.currentTarget.value })} />
                    </Field>
                )}
            </div>
            <datalist id={list}>{suggestions.map((row) => <option key={row.subject} value={row.subject} />)}</datalist>
            {entry && (
                <details>
                    <summary>Schema of version {entry.version}</summary>
                    <Editor label={`${part} schema`} language={languageOf(formatOf(entry))} text={visible(textOf(entry))} />
                </details>
            )}
        </div>
    );
}
