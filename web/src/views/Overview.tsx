import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { has, query } from "../api/client";
import { useApi, useEvents } from "../api/hooks";
import type { History, Overview as Answer, Rates } from "../api/types";
import { Chart } from "../ui/Chart";
import { ago, count, duration, none, plural, share, time } from "../ui/format";
import { Facts, Meter, Page, Section, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";
import { route } from "../router";

/** How the cluster is in one sentence, what to do about it, and the last hour. */
export function Overview(): JSX.Element {
    const loaded = useApi<Answer>("/overview", 10_000);
    const history = useApi<History[]>(has("GET", "/history") ? `/history${query({ subject: "cluster", minutes: 60 })}` : null, 10_000);
    const [live, setLive] = useState<Answer | null>(null);
    const [rates, setRates] = useState<Rates | null>(null);
    useEffect(() => setLive(null), [loaded.data]); // the newer of both counts
    useEvents(has("GET", "/events") ? "/events" : null, { overview: (data) => setLive(data as Answer), rates: (data) => setRates(data as Rates) });
    return (
        <Page title="Overview">
            <Show of={loaded}>{(data) => <Cluster now={live ?? data} history={history.data} rates={rates} />}</Show>
        </Page>
    );
}

function Cluster({ now, history, rates }: { now: Answer; history: History[] | null; rates: Rates | null }): JSX.Element {
    const bad = (value: number, level: "warning" | "critical") => (value > 0 ? level : undefined);
    return (
        <>
            <div class={`health ${now.level}`} role="status">
                <p>{now.problems.length === 0 ? now.sentence : summary(now.problems)}</p>
                {now.problems.length > 0 && (
                    <ul>
                        {now.problems.map((problem) => (
                            <li key={problem.what} class={problem.level}>
                                <strong>{problem.what}</strong>
                                <div class="muted">{problem.advice}{problem.link && <> <a href={problem.link}>View details</a></>}</div>
                            </li>
                        ))}
                    </ul>
                )}
            </div>
            <Facts facts={[
                { name: "Topics", value: count(now.topics), link: "/topics" },
                { name: "Partitions", value: count(now.partitions) },
                { name: "Groups", value: count(now.groups), link: "/groups" },
                { name: "Under-replicated", value: count(now.underReplicated), level: bad(now.underReplicated, "warning") },
                { name: "Under min ISR", value: count(now.underMinIsr), level: bad(now.underMinIsr, "critical") },
                { name: "Offline", value: count(now.offline), level: bad(now.offline, "critical") },
            ]} />
            {has("GET", "/history") && (
                <div class="columns">
                    <Chart title="Throughput" history={history} unit="bytes/s" lines={[{ subject: "cluster", metric: "bytesIn", name: "in" }, { subject: "cluster", metric: "bytesOut", name: "out" }]} now={rates && [rates.bytesIn, rates.bytesOut]} />
                    <Chart title="Records in" history={history} unit="records/s" lines={[{ subject: "cluster", metric: "recordsIn", name: "records" }]} now={rates && [rates.recordsIn]} />
                </div>
            )}
            <div class="columns">
                <Section title="Nodes" aside={now.controller === null ? "no controller" : `node ${now.controller} is the controller`}>
                    <Table label="Nodes" rows={now.nodes} columns={nodes(now)} rowKey={(node) => String(node.id)} />
                </Section>
                <Section title="Disks">
                    <Table label="Disks" rows={now.disks} columns={disks} rowKey={(disk) => `${disk.node} ${disk.path}`} empty="No disk usage has been reported." />
                </Section>
            </div>
        </>
    );
}

/** Counts the findings. The API's sentence would repeat the first of them. */
function summary(findings: Answer["problems"]): string {
    const problems = findings.filter(({ level }) => level === "critical").length;
    const counts = [[problems, "problem"], [findings.length - problems, "warning"]] as const;
    return `The cluster has ${counts.filter(([found]) => found > 0).map(([found, noun]) => plural(found, noun)).join(" and ")}.`;
}

type NodeRow = Answer["nodes"][number];
type DiskRow = Answer["disks"][number];

const nodes = (now: Answer): Column<NodeRow>[] => [
    { id: "id", head: "Node", width: 4, cell: (node) => (has("GET", "/nodes") ? <a href={route("nodes", node.id)}>{node.id}</a> : node.id) },
    { id: "alive", head: "State", width: 5.8, cell: (node) => <Tag level={node.alive ? "ok" : "critical"}>{node.alive ? "online" : "offline"}</Tag> },
    { id: "roles", head: "Roles", cell: (node) => node.roles.join(", "), title: (node) => node.roles.join(", ") },
    { id: "address", head: "Address", from: "medium", cell: (node) => node.address, title: (node) => node.address },
    { id: "quorum", head: "Quorum", width: 7, number: true, cell: (node) => {
        const voter = now.quorum?.voters.find((one) => one.id === node.id);
        return voter ? <span title={`Caught up ${ago(voter.lastCaughtUpMs)}`}>{voter.lag === 0 ? "in sync" : `${count(voter.lag)} behind`}</span> : "";
    } },
];

const disks: Column<DiskRow>[] = [
    { id: "node", head: "Node", width: 4, cell: (disk) => disk.node },
    { id: "path", head: "Path", cell: (disk) => <span class="path"><bdi>{disk.path}</bdi></span>, title: (disk) => disk.path },
    { id: "used", head: "Used", width: 10, number: true, cell: (disk) => (disk.offline ? <Tag level="critical">offline</Tag> : share(disk.usedBytes, disk.totalBytes)) },
    { id: "meter", head: "Usage", width: 6, from: "medium", cell: (disk) => <Meter used={disk.usedBytes} total={disk.totalBytes} label={`Disk usage of node ${disk.node}`} /> },
    { id: "full", head: "Full in", width: 6, from: "medium", number: true, title: (disk) => (disk.fullAt === null ? "Not expected to fill up at the recent growth rate." : time(disk.fullAt)),
        cell: (disk) => (disk.fullAt === null ? none : duration(Math.max(0, disk.fullAt - Date.now()))) },
];
