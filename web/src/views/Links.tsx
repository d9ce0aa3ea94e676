import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has } from "../api/client";
import { useApi } from "../api/hooks";
import { type ClusterLink, lagOf, stateOf } from "../api/links";
import { parts, route } from "../router";
import { count, duration } from "../ui/format";
import { Page, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { Link, LinkState } from "./Link";
import { LinkForm } from "./LinkForm";

/** All cluster links, or one. */
export const Links = (): JSX.Element => (parts.value[1] === undefined ? <List /> : <Link key={parts.value[1]} name={parts.value[1]} />);

function List(): JSX.Element {
    const loaded = useApi<ClusterLink[]>("/links", 5000);
    const [creating, setCreating] = useState(false);
    const create = has("POST", "/links/{link}")
        && <button type="button" class="primary" onClick={() => setCreating(true)}>Create a link</button>;
    const empty = (
        <>
            <p><strong>There are no cluster links yet.</strong></p>
            <p>A link mirrors topics from Apache Kafka or another ActorBroker cluster, with identical offsets.</p>
        </>
    );
    return (
        <Page title="Cluster links" actions={create}>
            <Show of={loaded}>
                {(links) => <Table label="Links" rows={links} columns={columns} rowKey={(link) => link.name} sort="name" empty={empty} />}
            </Show>
            {creating && <LinkForm onClose={() => setCreating(false)} />}
        </Page>
    );
}

const columns: Column<ClusterLink>[] = [
    { id: "name", head: "Name", value: (link) => link.name, cell: (link) => <a href={route("links", link.name)}>{link.name}</a> },
    { id: "source", head: "Source", from: "medium", title: (link) => link.source, cell: (link) => link.source },
    { id: "state", head: "State", width: 8.5, cell: (link) => <LinkState state={stateOf(link.topics, link.paused)} /> },
    { id: "warnings", head: "Warnings", width: 7, from: "medium", title: (link) => link.warnings.join("\n"),
        cell: (link) => link.warnings.length > 0 && <Tag level="warning">{link.warnings.length}</Tag> },
    { id: "topics", head: "Topics", width: 6, from: "medium", number: true, cell: (link) => count(link.topics.length) },
    { id: "records", head: "Lag (records)", width: 9, number: true, cell: (link) => count(lagOf(link.topics).records) },
    { id: "time", head: "Lag (time)", width: 8, from: "medium", number: true, cell: (link) => duration(lagOf(link.topics).ms) },
];
