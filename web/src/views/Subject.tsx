import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { query, request } from "../api/client";
import { forget, type Loaded, useApi } from "../api/hooks";
import { formatNames, formatOf, languageOf, mayChangeSchemas, registryPath, type SchemaVersion, textOf } from "../api/registry";
import type { SubjectUsage } from "../api/types";
import { go, parts, route, useParam } from "../router";
import { Diff } from "../ui/Diff";
import { Editor } from "../ui/Editor";
import { none, time, visible } from "../ui/format";
import { ActionDialog, Copy, Facts, Field, Page, Section, Show, Tabs } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { LevelDialog, useLevel } from "./SchemaLevel";
import { RegisterDialog } from "./SchemaRegister";

const maxReferrers = 20;

interface Version { number: number; deleted: boolean }

export const versionLink = (subject: string, version: number): string => route("schemas", subject) + query({ version });

const useVersion = (subject: string, version: number | undefined): Loaded<SchemaVersion> =>
    useApi(version === undefined ? null : `${registryPath("subjects", subject, "versions", version)}?deleted=true`);

/** A subject: its versions, their differences, and the topics that use them. */
export function Subject({ name }: { name: string }): JSX.Element {
    const listed = useApi<number[]>(`${registryPath("subjects", name, "versions")}?deleted=true&deletedAsNegative=true`);
    const versions = (listed.data ?? []).map((one) => ({ number: Math.abs(one), deleted: one < 0 })).sort((a, b) => b.number - a.number);
    const latest = versions.find(({ deleted }) => !deleted);
    const [chosen, choose] = useParam("version");
    const version = chosen === "" ? (latest ?? versions[0])?.number : Number(chosen);
    const deleted = versions.some((one) => one.number === version && one.deleted);
    const entry = useVersion(name, version);
    const { level, reload } = useLevel(name);
    const [dialog, setDialog] = useState<"register" | "level" | "subject" | "version" | null>(null);
    const close = () => {
        setDialog(null);
        listed.reload();
        reload();
    };
    const now = parts.value[2] ?? "schema";
    const tabs = [
        { id: "schema", name: "Versions", link: route("schemas", name) + query({ version: chosen }), count: listed.data?.length },
        { id: "diff", name: "Diff", link: route("schemas", name, "diff") + query({ version: chosen }) },
        { id: "topics", name: "Topics", link: route("schemas", name, "topics") },
    ];
    const writable = mayChangeSchemas();
    const actions = entry.data && (
        <>
            {writable && <button type="button" disabled={!level} onClick={() => setDialog("level")}>Set compatibility</button>}
            {writable && <button type="button" class="danger" onClick={() => setDialog("subject")}>Delete subject</button>}
            <button type="button" class="primary" onClick={() => setDialog("register")}>
                {writable ? "New version" : "Check a change"}
            </button>
        </>
    );
    return (
        <Page title={visible(name)} under={<><a href="/schemas">Schemas</a>{level && ` · compatibility ${level}`}</>} actions={actions}>
            <Tabs label="Subject sections" tabs={tabs} now={now} />
            <Show of={listed}>
                {() => now === "topics" ? <Usage subject={name} />
                    : now === "diff" ? <Comparison subject={name} versions={versions} to={version!} after={entry} choose={choose} />
                    : (
                        <>
                            <div class="tools">
                                <VersionSelect label="Version" versions={versions} value={version!} onChange={choose} />
                                {writable && <button type="button" onClick={() => setDialog("version")}>Delete version</button>}
                            </div>
                            <Show of={entry}>{(data) => <Details subject={name} entry={data} deleted={deleted} />}</Show>
                        </>
                    )}
            </Show>
            {dialog === "register" && entry.data && <RegisterDialog subject={name} base={entry.data} onClose={close} />}
            {dialog === "level" && <LevelDialog subject={name} current={level} onClose={close} />}
            {dialog === "subject" && <Deletion subject={name} permanent={!latest} then="/schemas" onClose={close} />}
            {dialog === "version" && (
                <Deletion subject={name} version={version} permanent={deleted} onClose={close}
                    then={versions.length > 1 ? versionLink(name, versions.find((one) => one.number !== version)!.number) : "/schemas"} />
            )}
        </Page>
    );
}

function VersionSelect(props: { label: string; versions: Version[]; value: number; onChange: (version: string) => void }): JSX.Element {
    return (
        <Field label={props.label}>
            <select value={props.value} onChange={(event) => props.onChange(event.currentTarget.value)}>
                {props.versions.map(({ number, deleted }) =>
                    <option key={number} value={number}>v{number}{deleted && " (deleted)"}</option>)}
            </select>
        </Field>
    );
}

function Details({ subject, entry, deleted }: { subject: string; entry: SchemaVersion; deleted: boolean }): JSX.Element {
    const referrers =
        useApi<number[]>(deleted ? null : registryPath("subjects", subject, "versions", entry.version, "referencedby")).data ?? [];
    const { references = [], metadata, ruleSet } = entry;
    return (
        <>
            <Facts facts={[
                { name: "Format", value: formatNames[formatOf(entry)] },
                { name: "Schema ID", value: entry.id, link: `/schemas?id=${entry.id}` },
                { name: "Updated", value: time(entry.ts) },
                { name: "State", value: deleted ? "deleted" : "active", level: deleted ? "warning" : undefined },
            ]} />
            <Section title="Schema" aside={<>GUID <code>{entry.guid}</code> <Copy text={() => textOf(entry)}>Copy schema</Copy></>}>
                <div class="schema"><Editor label="Schema" language={languageOf(formatOf(entry))} text={visible(textOf(entry))} /></div>
            </Section>
            {references.length > 0 && (
                <Section title="References">
                    {references.map((one) => <p key={one.name}><code>{visible(one.name)}</code>: <VersionLink {...one} /></p>)}
                </Section>
            )}
            {referrers.length > 0 && (
                <Section title="Referenced by" aside={referrers.length > maxReferrers && `${maxReferrers} of ${referrers.length} schemas`}>
                    {referrers.slice(0, maxReferrers).map((id) =>
                        <VersionsOfId key={id} id={id} context={/^:\.[^:]*:/.exec(subject)?.[0]} />)}
                </Section>
            )}
            {(metadata ?? ruleSet) && (
                <Section title="Metadata and rules">
                    <Editor label="Metadata and rules" language="json" text={visible(JSON.stringify({ metadata, ruleSet }, null, 2))} />
                </Section>
            )}
        </>
    );
}

const VersionLink = ({ subject, version }: { subject: string; version: number }): JSX.Element =>
    <a href={versionLink(subject, version)}>{visible(subject)}, version {version}</a>;

/** Links to the subject versions that have a schema id. */
export function VersionsOfId({ id, context }: { id: string | number; context?: string }): JSX.Element {
    const path = registryPath("schemas", "ids", id, "versions") + query({ deleted: true, subject: context });
    const loaded = useApi<{ subject: string; version: number }[]>(path);
    return <Show of={loaded}>{(all) => all.map((one, index) => <p key={index}><VersionLink {...one} /></p>)}</Show>;
}

/** Everything that distinguishes two versions, which may have the same schema text. */
function identityOf(entry: SchemaVersion): string {
    const extras = (["references", "metadata", "ruleSet"] as const).filter((name) => entry[name]);
    return [textOf(entry), ...extras.map((name) => `${name}: ${JSON.stringify(entry[name], null, 2)}`)].join("\n\n");
}

function Comparison({ subject, versions, to, after, choose }: {
    subject: string; versions: Version[]; to: number; after: Loaded<SchemaVersion>; choose: (version: string) => void;
}): JSX.Element {
    const [from, setFrom] = useParam("from", String(versions.find(({ number }) => number < to)?.number ?? to));
    const before = useVersion(subject, Number(from));
    return versions.length < 2 ? <p class="empty">The subject has only one version.</p> : (
        <>
            <div class="tools">
                <VersionSelect label="From" versions={versions} value={Number(from)} onChange={setFrom} />
                <VersionSelect label="To" versions={versions} value={to} onChange={choose} />
            </div>
            <Show of={before}>
                {(old) => <Show of={after}>{(next) => <Diff before={identityOf(old)} after={identityOf(next)} />}</Show>}
            </Show>
        </>
    );
}

const usageColumns: Column<SubjectUsage["topics"][number]>[] = [
    { id: "topic", head: "Topic", title: (row) => row.topic,
        cell: (row) => <a href={route("topics", row.topic, "messages")}>{row.topic}</a> },
    { id: "name", head: "Name matches", width: 9, cell: (row) => (row.byName ? "yes" : "no") },
    { id: "versions", head: "In recent records", width: 10,
        cell: (row) => row.versions.map((version) => `v${version}`).join(", ") || none },
];

function Usage({ subject }: { subject: string }): JSX.Element {
    return (
        <Show of={useApi<SubjectUsage>(route("schemas", subject, "topics"))}>
            {({ topics, complete }) => (
                <>
                    <p class="muted">Topics that the subject is named after, and topics whose latest records use one of its schemas.</p>
                    {!complete && <p class="why">Not all partitions were sampled, so other topics may also use this subject.</p>}
                    <Table label="Topics" rows={topics} columns={usageColumns} rowKey={(row) => row.topic}
                        empty={<p>No topics found.</p>} />
                </>
            )}
        </Show>
    );
}

function Deletion({ subject, version, then, onClose, ...initial }: {
    subject: string; version?: number; permanent: boolean; then: string; onClose: () => void;
}): JSX.Element {
    // A refresh of the page behind the dialog must not change what the user confirms.
    const [{ permanent, target }] = useState({ ...initial, target: version });
    const [typed, setTyped] = useState("");
    const what = target === undefined ? `subject ${subject}` : `version ${target} of ${subject}`;
    const work = async () => {
        await request("DELETE", registryPath("subjects", subject, ...(target === undefined ? [] : ["versions", target]))
            + query({ permanent }));
        forget();
        go(then);
    };
    return (
        <ActionDialog title={`Delete ${what}`} act={permanent ? "Delete permanently" : "Delete"} danger
            ready={!permanent || typed === subject}
            work={work} done={`Deleted ${what}`} onClose={onClose}>
            <p>
                {permanent ? "This cannot be undone. Existing records can no longer be decoded, unless another subject has the same schema."
                    : "This is a soft delete: consumers can still decode existing records. Delete it again to remove it permanently."}
            </p>
            {permanent && (
                <Field label={`Type the subject's name to confirm: ${subject}`}>
                    <input value={typed} autocomplete="off" spellcheck={false} onInput={(event) => setTyped(event.currentTarget.value)} />
                </Field>
            )}
        </ActionDialog>
    );
}
