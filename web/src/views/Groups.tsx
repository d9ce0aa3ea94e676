import type { JSX } from "preact";
import { has } from "../api/client";
import type { GroupRow } from "../api/types";
import { parts, route, useParam } from "../router";
import { count, duration } from "../ui/format";
import { Pager, usePage } from "../ui/paging";
import { Page, Show, Tag } from "../ui/parts";
import { type Column, Search, Table } from "../ui/Table";
import { Group } from "./Group";
import { causeTag } from "./lagCauses";

/** Groups of all types, or one. */
export const Groups = (): JSX.Element => (parts.value[1] === undefined ? <List /> : <Group key={parts.value[1]} name={parts.value[1]} />);

function List(): JSX.Element {
    const [type, setType] = useParam("type");
    const loaded = usePage<GroupRow>("/groups", "-lag", 10_000, { type });
    return (
        <Page title="Groups">
            <div class="tools">
                <Search label="Search groups and their topics" of="group" total={loaded.data?.total ?? 0} found={loaded.data?.found ?? 0} />
                <select aria-label="Type" value={type} onChange={(event) => setType(event.currentTarget.value)}>
                    <option value="">all types</option>{["classic", "consumer", "share", "streams"].map((one) => <option key={one}>{one}</option>)}
                </select>
                <Pager of={loaded.data} />
            </div>
            <Show of={loaded}>
                {({ rows, total }) => <Table label="Groups" rows={rows} columns={groupColumns} rowKey={(group) => group.group} sort="-lag"
                    empty={total > 0 || type !== "" ? <p>No matching groups.</p> : <><p><strong>There are no groups yet.</strong></p><p>A group is created when a consumer with a <code>group.id</code> subscribes.</p></>} />}
            </Show>
        </Page>
    );
}

export const stateTag = (state: string): JSX.Element => {
    const lower = state.toLowerCase();
    return <Tag level={lower === "stable" ? "ok" : lower === "empty" ? undefined : lower === "dead" ? "critical" : "warning"}>{lower}</Tag>;
};

/** A share group has a view of its own, where the broker can say more of it. */
export const groupLink = (group: { group: string; type: string }): string => route(group.type === "share" && has("GET", "/share-groups/{group}") ? "share-groups" : "groups", group.group);

export const groupColumns: Column<GroupRow>[] = [
    { id: "group", head: "Group", value: (group) => group.group, title: (group) => group.group, cell: (group) => <a href={groupLink(group)}>{group.group}</a> },
    { id: "type", head: "Type", width: 6.5, from: "medium", value: (group) => group.type, cell: (group) => group.type },
    { id: "state", head: "State", width: 9, value: (group) => group.state,
        cell: (group) => (group.cause && group.cause !== "NoMembers" ? causeTag(group.cause) : stateTag(group.state)) },
    { id: "topics", head: "Topics", from: "wide", value: (group) => group.topics.join(), title: (group) => group.topics.join(", "), cell: (group) => group.topics.join(", ") },
    { id: "members", head: "Members", width: 6.5, from: "medium", number: true, value: (group) => group.members, cell: (group) => count(group.members) },
    { id: "coordinator", head: "Coordinator", width: 7.5, from: "wide", number: true, value: (group) => group.coordinator, cell: (group) => group.coordinator },
    { id: "lag", head: "Lag", width: 7, number: true, value: (group) => group.lag, cell: (group) => count(group.lag) },
    { id: "lagMs", head: "Oldest unread", width: 8.5, from: "medium", number: true, value: (group) => group.lagMs ?? null,
        cell: (group) => duration(group.lagMs) },
];
