import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { useApi } from "../api/hooks";
import type { NodeSetting } from "../api/types";
import { route, useParam } from "../router";
import { Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";

const isSetByUser = (setting: NodeSetting): boolean => setting.source !== "default" && setting.source !== "fixed";

const sourceOf = (setting: NodeSetting): string => `${setting.source} ${setting.place ?? ""}`.trim();

function Value({ setting }: { setting: NodeSetting }): JSX.Element {
    if (setting.value === null) {
        return <span class="muted">{setting.secret ? "hidden" : "ignored"}</span>;
    }

    return <code>{setting.value === "" ? "(empty)" : setting.value}</code>;
}

const columns: Column<NodeSetting>[] = [
    { id: "name", head: "Name", value: (one) => one.name, cell: (one) => <span class="path"><bdi>{one.name}</bdi></span>,
        title: (one) => (one.kafkaName === null ? one.name : `${one.name} (Kafka: ${one.kafkaName})`) },
    { id: "value", head: "Value", value: (one) => one.value, cell: (one) => <Value setting={one} />,
        title: (one) => (isSetByUser(one) && one.default !== null ? `${one.value ?? ""} (default: ${one.default})` : one.value ?? "") },
    { id: "source", head: "Source", from: "medium", value: sourceOf, title: sourceOf,
        cell: (one) => <><Tag level={isSetByUser(one) ? "ok" : undefined}>{one.source}</Tag> {one.place}</> },
];

/** The values with which a node runs, including those of Akka.NET, and their sources. */
export function NodeSettings({ id }: { id: string }): JSX.Element {
    const loaded = useApi<NodeSetting[]>(route("nodes", id, "settings"));
    const [search] = useParam("q");
    const [set, setSet] = useParam("set");
    const all = useMemo(() => (loaded.data ?? []).filter((one) => set === "" || isSetByUser(one)), [loaded.data, set]);
    const rows = useMemo(
        () => all.filter((one) => matcher(search)(`${one.name} ${one.kafkaName ?? ""} ${one.value ?? ""} ${sourceOf(one)}`)),
        [all, search]);
    const noted = (loaded.data ?? []).filter((one) => one.note !== null);
    return (
        <>
            {noted.length > 0 && (
                <div class="health warning" role="status">
                    <ul>
                        {noted.map((one) => (
                            <li key={one.name} class="warning"><strong>{one.name}</strong><div class="muted">{one.note}</div></li>
                        ))}
                    </ul>
                </div>
            )}
            <div class="tools">
                <Search label="Search settings" of="setting" total={all.length} found={rows.length} />
                <label class="check">
                    <input type="checkbox" checked={set !== ""} onChange={(event) => setSet(event.currentTarget.checked ? "yes" : "")} />
                    Overrides only
                </label>
            </div>
            <Show of={loaded}>
                {() => (
                    <Table label="Effective settings" rows={rows} columns={columns} rowKey={(one) => one.name} sort="name" param="order"
                        empty={<p>No matching settings.</p>} />
                )}
            </Show>
        </>
    );
}
