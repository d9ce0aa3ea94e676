import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { request } from "../api/client";
import {
    type Config, connectPath, mayChangeConnectors, type RecordError, recordLink, type SettingWarning, stateOf, type Status,
} from "../api/connect";
import { forget, useAction, useApi } from "../api/hooks";
import { go, parts, route } from "../router";
import { time, visible } from "../ui/format";
import { Copy, DeleteDialog, Failure, Page, say, Show, Skeleton, Tabs, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { ConnectorForm } from "./ConnectorForm";
import { ConnectorOffsets } from "./ConnectorOffsets";
import { ConnectorStatus, StateTag } from "./ConnectorStatus";
import { ConnectorWarnings } from "./ConnectorWarnings";

/** A connector: its tasks, errors, offsets and settings. */
export function Connector({ name }: { name: string }): JSX.Element {
    const path = connectPath("connectors", name);
    const loaded = useApi<Status>(`${path}/status`, 2000);
    const { busy, problem, run } = useAction();
    const [deletes, setDeletes] = useState(false);
    const change = (method: string, action: string, done: string) => void run(async () => {
        await request(method, `${path}/${action}`);
        say(done);
        loaded.reload();
    });
    const button = (label: string, method: string, action: string, done: string) =>
        <button type="button" disabled={busy} onClick={() => change(method, action, `${done} ${name}`)}>{label}</button>;
    const remove = async () => {
        await request("DELETE", path);
        forget();
    };
    const state = loaded.data?.connector.state;
    const now = parts.value[2] ?? "status";
    const under = (
        <><a href="/connectors">Connectors</a>{loaded.data && <> · {loaded.data.type} · <StateTag state={stateOf(loaded.data)} /></>}</>
    );
    if (now === "edit" && mayChangeConnectors()) {
        return <Page title={`Edit ${visible(name)}`} under={under}><Edit name={name} /></Page>;
    }

    const tabs = ["Status", "Errors", "Offsets", "Settings"]
        .map((tab) => ({ id: tab.toLowerCase(), name: tab, link: route("connectors", name, tab.toLowerCase()) }));
    const actions = state && mayChangeConnectors() && (
        <>
            {state === "PAUSED" || state === "STOPPED"
                ? button("Resume", "PUT", "resume", "Resuming")
                : button("Pause", "PUT", "pause", "Pausing")}
            {state !== "STOPPED" && button("Stop", "PUT", "stop", "Stopping")}
            {state !== "STOPPED" && button("Restart", "POST", "restart?includeTasks=true", "Restarting")}
            <button type="button" class="danger" onClick={() => setDeletes(true)}>Delete</button>
            <button type="button" class="primary" onClick={() => go(route("connectors", name, "edit"))}>Edit</button>
        </>
    );
    const restartTask = (id: number) => change("POST", `tasks/${id}/restart`, `Restarting task ${id}`);
    return (
        <Page title={visible(name)} under={under} actions={actions}>
            {problem && <Failure problem={problem} />}
            <Tabs label="Connector sections" tabs={tabs} now={now} />
            {(now === "status" || now === "settings") && <Warnings name={name} />}
            <Show of={loaded}>
                {(status) => now === "errors" ? <Errors name={name} />
                    : now === "offsets" ? <ConnectorOffsets name={name} stopped={state === "STOPPED"} />
                    : now === "settings" ? <Settings name={name} />
                    : <ConnectorStatus name={name} status={status} restartTask={restartTask} />}
            </Show>
            {deletes && (
                <DeleteDialog kind="connector" name={name} work={remove} then="/connectors" onClose={() => setDeletes(false)}
                    loses="Its tasks stop and its settings are deleted. Its offsets remain: a connector of this name resumes from them." />
            )}
        </Page>
    );
}

/** Bypasses the response cache, because saving stale settings would undo another user's change. */
function Edit({ name }: { name: string }): JSX.Element {
    const [stored, setStored] = useState<Config | null>(null);
    const { problem, run } = useAction();
    const load = () => void run(async () => setStored(await request<Config>("GET", connectPath("connectors", name, "config"))));
    useEffect(load, [name]);
    return stored ? <ConnectorForm name={name} stored={stored} /> : problem ? <Failure problem={problem} retry={load} /> : <Skeleton />;
}

function Warnings({ name }: { name: string }): JSX.Element {
    return <ConnectorWarnings warnings={useApi<SettingWarning[]>(connectPath("connectors", name, "warnings")).data ?? []} />;
}

const settingColumns: Column<[string, string]>[] = [
    { id: "name", head: "Setting", value: ([name]) => name, title: ([name]) => name, cell: ([name]) => visible(name) },
    { id: "value", head: "Value", title: ([, value]) => value, cell: ([, value]) => <code>{visible(String(value))}</code> },
];

function Settings({ name }: { name: string }): JSX.Element {
    return (
        <Show of={useApi<Config>(connectPath("connectors", name, "config"))}>
            {(config) => (
                <>
                    <Table label="Settings" rows={Object.entries(config)} columns={settingColumns} rowKey={([key]) => key} sort="name" />
                    <div><Copy text={() => JSON.stringify(config, null, 2)}>Copy as JSON</Copy></div>
                </>
            )}
        </Show>
    );
}

function Errors({ name }: { name: string }): JSX.Element {
    const words = (constant: string) => constant.toLowerCase().replaceAll("_", " ");
    return (
        <Show of={useApi<RecordError[]>(connectPath("connectors", name, "errors"), 3000)}>
            {(errors) => errors.length === 0 ? <div class="empty"><p>There are no recent errors.</p></div> : (
                <ul class="timeline record-errors" aria-label="Errors">
                    {errors.map((error, index) => (
                        <li key={index}>
                            <span class="muted figures">{time(error.time_ms)}</span>
                            <div><Place error={error} /><p class="text">{visible(error.message)}</p></div>
                            <span class="muted">task {error.task} · {words(error.stage)} <Tag>{words(error.outcome)}</Tag></span>
                        </li>
                    ))}
                </ul>
            )}
        </Show>
    );
}

function Place({ error: { topic, partition, offset, source_partition, source_offset } }: { error: RecordError }): JSX.Element | null {
    return topic !== undefined && partition !== undefined && offset !== undefined
        ? <a href={recordLink(topic, partition, offset)}>{topic}, partition {partition}, offset {offset}</a>
        : !source_offset ? null
        : <p>{visible(`${JSON.stringify(source_partition ?? {})}, in the batch up to ${JSON.stringify(source_offset)}`)}</p>;
}
