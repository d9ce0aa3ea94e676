import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { session } from "../api/client";
import { asProblem, type Loaded, useAction } from "../api/hooks";
import { execute, listQueries, type RunningQuery } from "../api/sql";
import { route, useParam } from "../router";
import { quoteName } from "../sql/script";
import { bytes, count, none, time, visible } from "../ui/format";
import { ActionDialog, Facts, Failure, Section, Show, Tag } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

function useQueries(): Loaded<RunningQuery[]> {
    const [state, setState] = useState<Omit<Loaded<RunningQuery[]>, "reload">>({ data: null, problem: null });
    const [version, setVersion] = useState(0);
    const reload = () => setVersion((before) => before + 1);
    useEffect(() => {
        const abort = new AbortController();
        let timer = 0;
        const load = async () => (document.hidden ? {} : { data: await listQueries(abort.signal), problem: null });
        void load().catch((error: unknown) => ({ problem: asProblem(error) })).then((change) => {
            if (!abort.signal.aborted) {
                setState((before) => ({ ...before, ...change }));
                timer = window.setTimeout(reload, 3000);
            }
        });
        return () => {
            abort.abort();
            window.clearTimeout(timer);
        };
    }, [version]);
    return { ...state, reload };
}

const columns: Column<RunningQuery>[] = [
    { id: "id", head: "Query", value: (row) => row.id, title: (row) => row.id,
        cell: (row) => <button type="button" class="link">{visible(row.id)}</button> },
    { id: "text", head: "Statement", from: "wide", cell: (row) => <code>{visible(row.queryString)}</code> },
    { id: "state", head: "State", width: 8, value: (row) => row.state,
        cell: ({ state }) => (
            <Tag level={state === "RUNNING" ? "ok" : state === "ERROR" ? "critical" : "warning"}>{state.toLowerCase()}</Tag>
        ) },
    { id: "lag", head: "Lag", width: 7, number: true, value: (row) => row.lag, cell: (row) => count(row.lag) },
    { id: "failed", head: "Failed records", width: 9, number: true, from: "medium", value: (row) => row.failedRecords,
        cell: (row) => count(row.failedRecords) },
    { id: "errors", head: "Errors", width: 6, number: true, from: "medium", value: (row) => row.queryErrors.length,
        cell: (row) => count(row.queryErrors.length) },
];

/** The cluster's persistent and push queries, and the details of the selected query. */
export function SqlQueries(): JSX.Element {
    const loaded = useQueries();
    const [id, setId] = useParam("id");
    const picked = loaded.data?.find((query) => query.id === id);
    const empty = (
        <>
            <p><strong>No queries are running.</strong></p>
            <p>CREATE STREAM … AS SELECT and CREATE TABLE … AS SELECT start a persistent query.</p>
        </>
    );
    return (
        <>
            <Show of={loaded}>
                {(rows) => (
                    <Table label="Running queries" rows={rows} columns={columns} rowKey={(row) => row.id} sort="id" empty={empty}
                        picked={id} onPick={(row) => setId(row.id)} />
                )}
            </Show>
            {picked && <Details key={id} query={picked} reload={loaded.reload} />}
        </>
    );
}

function Details({ query, reload }: { query: RunningQuery; reload: () => void }): JSX.Element {
    const { busy, problem, run } = useAction();
    const [confirming, setConfirming] = useState(false);
    const change = (verb: string) => execute(`${verb} ${quoteName(query.id)};`).then(reload);
    const toggle = query.state === "PAUSED" ? "Resume" : "Pause";
    const actions = !session.value?.readOnly && (
        <div class="actions">
            {query.queryType === "PERSISTENT"
                && <button type="button" disabled={busy} onClick={() => void run(() => change(toggle))}>{toggle}</button>}
            <button type="button" class="danger" onClick={() => setConfirming(true)}>Terminate</button>
        </div>
    );
    return (
        <Section title={visible(query.id)} aside={actions}>
            <div class="sql-query">
                {problem && <Failure problem={problem} />}
                <Facts facts={[
                    { name: "Runs as", value: visible(query.principal) },
                    { name: "Nodes", value: query.nodes.join(", ") || none },
                    { name: "State size", value: bytes(query.stateBytes) },
                    ...query.sinkKafkaTopics.map((topic) => ({ name: "Writes to", value: topic, link: route("topics", topic) })),
                ]} />
                <p class="text">{visible(query.queryString)}</p>
                {query.queryErrors.map((error, index) => (
                    <p key={index} class="failure text">{time(error.timestamp)} {visible(error.errorMessage)}</p>
                ))}
            </div>
            {confirming && (
                <ActionDialog title={`Terminate ${query.id}`} act="Terminate" danger work={() => change("TERMINATE")}
                    done={`Terminated ${query.id}`} onClose={() => setConfirming(false)}>
                    <p>The query stops permanently and loses its state. The records that it has written remain.</p>
                </ActionDialog>
            )}
        </Section>
    );
}
