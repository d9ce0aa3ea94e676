import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { session } from "../api/client";
import { useApi } from "../api/hooks";
import { formatNames, mayChangeSchemas, registryPath } from "../api/registry";
import type { SubjectRow } from "../api/types";
import { parts, route, useParam } from "../router";
import { count, visible } from "../ui/format";
import { Page, Show, Tag } from "../ui/parts";
import { type Column, matcher, Search, Table } from "../ui/Table";
import { LevelDialog, useLevel } from "./SchemaLevel";
import { RegisterDialog } from "./SchemaRegister";
import { Subject, versionLink, VersionsOfId } from "./Subject";

/** All subjects, one subject, or the versions that share a schema id. */
export function Schemas(): JSX.Element {
    const [id] = useParam("id");
    const subject = parts.value[1];
    return subject !== undefined ? <Subject key={subject} name={subject} />
        : id !== "" ? <Page title={`Schema ID ${id}`} under={<a href="/schemas">Schemas</a>}><VersionsOfId id={id} /></Page>
        : <List />;
}

function List(): JSX.Element {
    const loaded = useApi<SubjectRow[]>("/schemas", 15_000);
    const { level, reload } = useLevel(null);
    const [search] = useParam("q");
    const [deleted, setDeleted] = useParam("deleted");
    const [dialog, setDialog] = useState<"register" | "level" | null>(null);
    const all = useMemo(() => (loaded.data ?? []).filter((row) => deleted !== "" || !row.deleted), [loaded.data, deleted]);
    const matches = matcher(search);
    const rows = all.filter((row) => matches(row.subject));
    const close = () => {
        setDialog(null);
        reload();
    };
    const actions = mayChangeSchemas() && (
        <>
            <button type="button" disabled={!level} onClick={() => setDialog("level")}>Set default compatibility</button>
            <button type="button" class="primary" onClick={() => setDialog("register")}>Register a schema</button>
        </>
    );
    const url = <code>{location.origin + registryPath().slice(0, -1)}</code>;
    const empty = all.length > 0 ? <p>No matching subjects.</p> : (
        <>
            <p><strong>There are no schemas yet.</strong></p>
            <p>Register a schema here, or set a serializer's <code>schema.registry.url</code> to {url}.</p>
        </>
    );
    return (
        <Page title="Schemas" under={<>{url}{level && ` · default compatibility ${level}`}</>} actions={actions}>
            {session.value?.externalSchemaRegistry && (
                <p class="why">These pages show the built-in registry. Records use the external one in console.schema-registry.</p>
            )}
            <div class="tools">
                <Search label="Search subjects" of="subject" total={all.length} found={rows.length} />
                <label class="check">
                    <input type="checkbox" checked={deleted !== ""} onChange={() => setDeleted(deleted === "" ? "yes" : "")} />
                    Show deleted subjects
                </label>
            </div>
            <Show of={loaded}>
                {() => <Table label="Subjects" rows={rows} columns={columns} rowKey={(row) => row.subject} sort="subject" empty={empty} />}
            </Show>
            {dialog === "register" && <RegisterDialog onClose={close} />}
            {dialog === "level" && <LevelDialog subject={null} current={level} onClose={close} />}
        </Page>
    );
}

const columns: Column<SubjectRow>[] = [
    { id: "subject", head: "Subject", value: (row) => row.subject, title: (row) => row.subject,
        cell: (row) => <><a href={route("schemas", row.subject)}>{visible(row.subject)}</a> {row.deleted && <Tag>deleted</Tag>}</> },
    { id: "format", head: "Format", width: 9, value: (row) => row.schemaType, cell: (row) => formatNames[row.schemaType] },
    { id: "versions", head: "Versions", width: 7, from: "medium", number: true, value: (row) => row.versions,
        cell: (row) => count(row.versions) },
    { id: "version", head: "Latest", width: 6, number: true, value: (row) => row.version,
        cell: (row) => <a href={versionLink(row.subject, row.version)}>v{row.version}</a> },
    { id: "id", head: "Schema ID", width: 8, from: "medium", number: true, value: (row) => row.id, cell: (row) => row.id },
];
