import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { has, query, request } from "../api/client";
import { useApi, usePreview } from "../api/hooks";
import type { ChangePreview, Config } from "../api/types";
import { useParam } from "../router";
import { none } from "../ui/format";
import { ActionDialog, Consequences, Dialog, Failure, Field, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { unitHint, withUnit } from "../ui/units";

/** `DYNAMIC_TOPIC_CONFIG` in words. */
const sources: Record<string, string> = {
    DYNAMIC_TOPIC_CONFIG: "this topic", TOPIC_CONFIG: "this topic", DYNAMIC_BROKER_CONFIG: "this node", DYNAMIC_DEFAULT_BROKER_CONFIG: "the cluster", STATIC_BROKER_CONFIG: "static config",
    DEFAULT_CONFIG: "default", DYNAMIC_BROKER_LOGGER_CONFIG: "this logger", DYNAMIC_CLIENT_METRICS_CONFIG: "this subscription", DYNAMIC_GROUP_CONFIG: "this group", GROUP_CONFIG: "this group",
};
const source = (name: string): string => sources[name] ?? name.toLowerCase().replace(/_/g, " ");

/** Settings with where each value comes from. */
export function Configs({ type, name }: { type: "topic" | "broker" | "group"; name: string }): JSX.Element {
    const loaded = useApi<Config[]>(`/configs${query({ type, name })}`);
    const [search] = useParam("q");
    const [set, setSet] = useParam("set");
    const [edited, setEdited] = useState<Config | null>(null);
    const all = useMemo(() => (loaded.data ?? []).filter((config) => set === "" || !config.isDefault), [loaded.data, set]);
    const rows = useMemo(() => all.filter((config) => matcher(search)(`${config.name} ${config.value ?? ""}`)), [all, search]);
    const writable = has("PATCH", "/configs");
    const columns: Column<Config>[] = [
        { id: "name", head: "Name", value: (config) => config.name, title: (config) => config.documentation ?? config.name,
            cell: (config) => (writable && !config.readOnly ? <button type="button" class="link" onClick={() => setEdited(config)}>{config.name}</button> : config.name) },
        { id: "value", head: "Value", value: (config) => config.value, title: (config) => config.value ?? "",
            cell: (config) => (config.sensitive ? <span class="muted">hidden</span> : <Value name={config.name} value={config.value} />) },
        { id: "source", head: "Source", width: 10, from: "medium", value: (config) => source(config.source), cell: (config) => <Tag level={config.isDefault ? undefined : "ok"}>{source(config.source)}</Tag> },
    ];
    return (
        <>
            <div class="tools">
                <Search label="Search settings" of="setting" total={all.length} found={rows.length} />
                <label class="check"><input type="checkbox" checked={set !== ""} onChange={(event) => setSet(event.currentTarget.checked ? "yes" : "")} />Overrides only</label>
            </div>
            <Show of={loaded}>{() => <Table label="Settings" rows={rows} columns={columns} rowKey={(config) => config.name} sort="name" param="order" empty={<p>{set !== "" ? "All settings have their default values." : "No matching settings."}</p>} />}</Show>
            {edited && <Edit type={type} name={name} config={edited} onClose={() => { setEdited(null); loaded.reload(); }} />}
        </>
    );
}

function Value({ name, value }: { name: string; value: string | null }): JSX.Element {
    const readable = withUnit(name, value);
    return <><code>{value === "" ? "(empty)" : value ?? none}</code>{readable && <span class="muted"> = {readable}</span>}</>;
}

interface Target { type: string; name: string; onClose: () => void }

/** Edits one setting, without the list. */
export function SettingDialog({ setting, ...target }: Target & { setting: string }): JSX.Element {
    // A cached value would be rejected as a concurrent change.
    const loaded = usePreview<Config[]>(`/configs${query({ type: target.type, name: target.name })}`);
    const config = loaded.data?.find(({ name }) => name === setting);
    return config ? <Edit {...target} config={config} />
        : loaded.problem ? <Dialog title={setting} onClose={target.onClose}><Failure problem={loaded.problem} /></Dialog>
        : <></>;
}

/** The settings that can delete records, of a topic or as a broker's default. */
const destructive = /^(log\.)?(retention\.(ms|bytes)|cleanup\.policy)$/;

function Edit({ type, name, config, onClose }: Target & { config: Config }): JSX.Element {
    const [value, setValue] = useState(config.value ?? "");
    const [reset, setReset] = useState(false);
    const seen = config.sensitive ? {} : { ifUnchanged: { [config.name]: config.value } }; // another's change in between is refused
    const inherited = config.synonyms.find((one) => one.source !== config.source);
    const change = reset ? { reset: [config.name] } : { set: { [config.name]: value } };
    const isChanged = reset || value !== config.value;
    const previews = isChanged && destructive.test(config.name);
    const preview = usePreview<ChangePreview>(previews ? `/configs/preview${query({ type, name })}` : null, change);
    const isChecked = !previews || preview.data !== null || preview.problem !== null;
    const onInput = (event: { currentTarget: { value: string } }) => setValue(event.currentTarget.value);
    return (
        <ActionDialog title={config.name} act={reset ? "Reset" : "Save"} ready={isChanged && isChecked} onClose={onClose}
            danger={Boolean(preview.data?.consequences.length)} done={`Updated ${config.name} for ${name}`}
            work={() => request("PATCH", `/configs${query({ type, name })}`, { ...change, ...seen })}>
            {config.documentation && <p class="muted">{config.documentation}</p>}
            <Field label={unitHint(config.name) ? "Value" : `Value (${config.type.toLowerCase()})`} hint={unitHint(config.name)}>
                {config.type.toUpperCase() === "BOOLEAN"
                    ? <select value={value} disabled={reset} onChange={onInput}><option>true</option><option>false</option></select>
                    : <input value={value} disabled={reset} autofocus autocomplete="off" spellcheck={false} onInput={onInput}
                        onFocus={(event) => event.currentTarget.select()} />}
            </Field>
            {!config.isDefault && (
                <label class="check"><input type="checkbox" checked={reset} onChange={(event) => setReset(event.currentTarget.checked)} />Remove the override{inherited && ` and use ${inherited.value ?? none} (${source(inherited.source)})`}</label>
            )}
            <p class="muted">
                Current: {config.sensitive ? "hidden" : <Value name={config.name} value={config.value} />} ({source(config.source)})
                {!reset && isChanged && !config.sensitive && <> · New: <Value name={config.name} value={value} /></>}
            </p>
            {previews && <Consequences of={preview} />}
        </ActionDialog>
    );
}
