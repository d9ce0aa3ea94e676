import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { has, query, request } from "../api/client";
import { useApi } from "../api/hooks";
import type { Config } from "../api/types";
import { useParam } from "../router";
import { none } from "../ui/format";
import { ActionDialog, Field, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";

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
        { id: "value", head: "Value", value: (config) => config.value, title: (config) => config.value ?? "", cell: (config) => (config.sensitive ? <span class="muted">hidden</span> : <code>{config.value === "" ? "(empty)" : config.value ?? none}</code>) },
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

function Edit({ type, name, config, onClose }: { type: string; name: string; config: Config; onClose: () => void }): JSX.Element {
    const [value, setValue] = useState(config.value ?? "");
    const [reset, setReset] = useState(false);
    const seen = config.sensitive ? {} : { ifUnchanged: { [config.name]: config.value } }; // another's change in between is refused
    const inherited = config.synonyms.find((one) => one.source !== config.source);
    return (
        <ActionDialog title={config.name} act={reset ? "Reset" : "Save"} ready={reset || value !== config.value} done={`Updated ${config.name} for ${name}`} onClose={onClose}
            work={() => request("PATCH", `/configs${query({ type, name })}`, reset ? { reset: [config.name], ...seen } : { set: { [config.name]: value }, ...seen })}>
            {config.documentation && <p class="muted">{config.documentation}</p>}
            <Field label={`Value (${config.type.toLowerCase()})`}>
                {config.type.toUpperCase() === "BOOLEAN"
                    ? <select value={value} disabled={reset} onChange={(event) => setValue(event.currentTarget.value)}><option>true</option><option>false</option></select>
                    : <input value={value} disabled={reset} autocomplete="off" spellcheck={false} onInput={(event) => setValue(event.currentTarget.value)} />}
            </Field>
            {!config.isDefault && (
                <label class="check"><input type="checkbox" checked={reset} onChange={(event) => setReset(event.currentTarget.checked)} />Remove the override{inherited && ` and use ${inherited.value ?? none} (${source(inherited.source)})`}</label>
            )}
            <p class="muted">Current: <code>{config.sensitive ? "hidden" : config.value ?? none}</code> ({source(config.source)}){!reset && value !== config.value && <> · New: <code>{config.sensitive ? "hidden" : value}</code></>}</p>
        </ActionDialog>
    );
}
