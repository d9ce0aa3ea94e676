import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request } from "../api/client";
import type { ClusterLink, LinkResult } from "../api/links";
import { go, route } from "../router";
import { plural } from "../ui/format";
import { ActionDialog, Field } from "../ui/parts";

const maxNames = 20;

/** Creates or edits a link after a dry run. Only changed settings are sent, so an edit preserves the secrets. */
export function LinkForm({ link, onClose }: { link?: ClusterLink; onClose: () => void }): JSX.Element {
    const [name, setName] = useState(link?.name ?? "");
    const [settings, setSettings] = useState<Record<string, string | null>>({});
    const [properties, setProperties] = useState("");
    const [checked, setChecked] = useState<{ input: string; result: LinkResult } | null>(null);
    const input = JSON.stringify([name, settings, properties]);
    const preview = checked?.input === input ? checked.result : null;
    const values: Record<string, string | null> = { groups: ".*", ...link?.settings, ...settings };
    const set = (key: string, value: string | null) => setSettings((before) => ({ ...before, [key]: value }));
    const text = (key: string, required = false) => (
        <input value={values[key] ?? ""} required={required} autocomplete="off" spellcheck={false}
            onInput={(event) => set(key, event.currentTarget.value)} />
    );
    const work = async () => {
        const path = route("links", name);
        const result = await request<LinkResult>(link ? "PATCH" : "POST", preview ? path : `${path}?dryRun`, { settings, properties });
        if (preview) {
            go(path);
        } else {
            setChecked({ input, result });
        }
    };
    return (
        <ActionDialog title={link ? `Edit link ${name}` : "Create a link"} wide act={!preview ? "Preview" : link ? "Save" : "Create"}
            work={work} done={preview && `${link ? "Saved" : "Created"} link ${name}`} onClose={onClose}>
            <div class="row">
                <Field label="Name">
                    <input value={name} required autofocus disabled={link !== undefined} pattern="[a-zA-Z0-9._\-]+" autocomplete="off"
                        onInput={(event) => setName(event.currentTarget.value)} />
                </Field>
                <Field label="Source" hint="Bootstrap servers, as HOST:PORT">{text("bootstrap.servers", true)}</Field>
            </div>
            <div class="row">
                <Field label="Topics" hint="A regular expression, such as orders.*">{text("topics", true)}</Field>
                <Field label="Groups" hint="The groups whose offsets are copied; empty for none">{text("groups")}</Field>
            </div>
            <div class="row">
                <Field label="Topic prefix" hint="Needed for links in both directions">{text("prefix")}</Field>
                <Field label="Bandwidth limit" hint="Bytes per second; empty or 0 for no limit">
                    <input type="number" min={0} value={values["max.bytes.per.second"] ?? ""}
                        onInput={(event) => set("max.bytes.per.second", event.currentTarget.value || null)} />
                </Field>
            </div>
            <label class="check">
                <input type="checkbox" checked={values["sync.acls"] === "true"}
                    onChange={(event) => set("sync.acls", String(event.currentTarget.checked))} />
                Copy ACLs
            </label>
            <Field label="Client properties"
                hint={link ? "Enter only the properties to change." : "TLS and SASL settings for the source. Secrets are not shown again."}>
                <textarea rows={3} value={properties} placeholder="security.protocol=SASL_SSL" autocomplete="off" spellcheck={false}
                    onInput={(event) => setProperties(event.currentTarget.value)} />
            </Field>
            {preview && (
                <div class={`health ${preview.warnings.length > 0 ? "warning" : ""}`} role="status">
                    <strong>The link selects {plural(preview.topics.length, "topic")}.</strong>
                    {preview.topics.slice(0, maxNames).join(", ")}{preview.topics.length > maxNames && ", …"}
                    {preview.warnings.length > 0 && <ul>{preview.warnings.map((warning) => <li key={warning}>{warning}</li>)}</ul>}
                </div>
            )}
        </ActionDialog>
    );
}
