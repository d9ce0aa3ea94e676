import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request } from "../api/client";
import { forget } from "../api/hooks";
import {
    formatNames, formatOf, languageOf, mayChangeSchemas, type Reference, registryPath, type SchemaVersion, textOf, type Verdict,
    violationsOf,
} from "../api/registry";
import { go, route } from "../router";
import { Diff } from "../ui/Diff";
import { Editor } from "../ui/Editor";
import { ActionDialog, Field, say, Tag } from "../ui/parts";
import { pretty } from "../ui/text";

const examples: Record<string, string> = {
    AVRO: pretty('{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}'),
    PROTOBUF: 'syntax = "proto3";\n\nmessage Order {\n  int64 id = 1;\n}\n',
    JSON: pretty('{"type":"object","properties":{"id":{"type":"integer"}},"additionalProperties":false}'),
};

interface Props { subject?: string; base?: SchemaVersion; onClose: () => void }

/** Edits a schema. It can be registered once that exact draft has passed the compatibility check. */
export function RegisterDialog({ subject: fixed, base, onClose }: Props): JSX.Element {
    const [typed, setTyped] = useState("");
    const [schemaType, setSchemaType] = useState(base ? formatOf(base) : "AVRO");
    const [edited, setEdited] = useState(base ? textOf(base) : null);
    const [references, setReferences] = useState(base?.references ?? []);
    const [checked, setChecked] = useState<{ draft: string; verdict: Verdict } | null>(null);
    const subject = fixed ?? typed.trim();
    const schema = edited ?? examples[schemaType]!;
    const body = { schema, schemaType, references };
    const draft = JSON.stringify([subject, body]);
    const verdict = checked?.draft === draft ? checked.verdict : null;
    const canRegister = verdict?.is_compatible && mayChangeSchemas();
    const check = async () => {
        const path = `${registryPath("compatibility", "subjects", subject, "versions")}?verbose=true`;
        setChecked({ draft, verdict: await request<Verdict>("POST", path, body) });
    };
    const register = async () => {
        const { id, version } = await request<SchemaVersion>("POST", registryPath("subjects", subject, "versions"), body);
        say(`The schema is version ${version} of ${subject}, with ID ${id}`);
        forget();
        onClose();
        go(`${route("schemas", subject)}?version=${version}`);
    };
    return (
        <ActionDialog title={fixed === undefined ? "Register a schema" : `New version of ${fixed}`} wide done={null} onClose={onClose}
            act={canRegister ? "Register" : "Check compatibility"} work={canRegister ? register : check}
            ready={subject !== "" && schema.trim() !== ""}>
            <div class="row">
                {fixed === undefined && (
                    <Field label="Subject" hint="Serializers use the topic's name followed by -value or -key">
                        <input value={typed} autofocus autocomplete="off" spellcheck={false} placeholder="orders-value"
                            onInput={(event) => setTyped(event.currentTarget.value)} />
                    </Field>
                )}
                <Field label="Format">
                    <select value={schemaType} onChange={(event) => setSchemaType(event.currentTarget.value)}>
                        {Object.entries(formatNames).map(([type, name]) => <option key={type} value={type}>{name}</option>)}
                    </select>
                </Field>
            </div>
            <Editor key={schemaType} label="Schema text" language={languageOf(schemaType)} text={schema}
                onChange={(text) => text !== schema && setEdited(text)} />
            <References references={references} onChange={setReferences} />
            {verdict?.is_compatible && <p role="status"><Tag level="ok">Compatible</Tag> The schema is valid for this subject.</p>}
            {verdict && !verdict.is_compatible && (
                <div class="failure" role="alert">
                    <p><strong>The schema cannot be registered.</strong></p>
                    {violationsOf(verdict.messages ?? []).map((text, index) => <p key={index}>{text}</p>)}
                </div>
            )}
            {verdict && base && (
                <details>
                    <summary>Changes from version {base.version}</summary>
                    <Diff before={textOf(base)} after={textOf({ ...base, ...body })} />
                </details>
            )}
        </ActionDialog>
    );
}

function References({ references, onChange }: { references: Reference[]; onChange: (references: Reference[]) => void }): JSX.Element {
    const add = () => onChange([...references, { name: "", subject: "", version: -1 }]);
    return (
        <fieldset>
            <legend>References</legend>
            {references.map((reference, index) => {
                const label = `Reference ${index + 1}`;
                const change = (next: Partial<Reference>) => onChange(references.with(index, { ...reference, ...next }));
                return (
                    <div key={index} class="reference">
                        <input aria-label={`${label} name`} placeholder="type name, import path or $ref" required value={reference.name}
                            onInput={(event) => change({ name: event.currentTarget.value })} />
                        <input aria-label={`${label} subject`} placeholder="subject" required value={reference.subject}
                            onInput={(event) => change({ subject: event.currentTarget.value })} />
                        <input aria-label={`${label} version`} placeholder="latest" type="number" min={1}
                            value={reference.version < 0 ? "" : reference.version}
                            onInput={(event) => change({ version: Number(event.currentTarget.value || -1) })} />
                        <button type="button" onClick={() => onChange(references.toSpliced(index, 1))}>Remove</button>
                    </div>
                );
            })}
            <div><button type="button" class="small" onClick={add}>Add a reference</button></div>
        </fieldset>
    );
}
