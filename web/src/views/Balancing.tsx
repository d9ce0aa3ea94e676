import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type BalancingJob, type BalancingOverview, type BalancingRequest, titleOf } from "../api/balancing";
import { has, query, request } from "../api/client";
import { useApi } from "../api/hooks";
import { parts, route } from "../router";
import { count, duration, share } from "../ui/format";
import { ActionDialog, Facts, Failure, Page, Section, Tabs, Tag } from "../ui/parts";
import { BalancingForm, operations } from "./BalancingForm";

/** Plans, runs and cancels the operations that move replicas and leaders. */
export function Balancing(): JSX.Element {
    const { data, problem, reload } = useApi<BalancingOverview>("/balancing", 1000);
    const [canceling, setCanceling] = useState<BalancingRequest | null>(null);
    const operation = operations.find(({ id }) => id === parts.value[1]) ?? operations[0];
    const job = data?.job;
    const running = job?.state === "running";
    const cancel = (label: string, target: BalancingRequest) =>
        has("DELETE", "/balancing") && <button type="button" class="small" onClick={() => setCanceling(target)}>{label}</button>;
    return (
        <Page title="Balancing">
            {problem && <Failure problem={problem} retry={reload} />}
            {job && (
                <Section title={titleOf(job.request)} aside={running && cancel("Cancel operation", job.request)}>
                    <Progress job={job} />
                </Section>
            )}
            {data?.maintenance.map((id) => (
                <p key={id}>
                    <Tag level="warning">maintenance</Tag> Node {id} hands its leaders to other nodes.{" "}
                    {cancel("End maintenance", { operation: "maintenance", brokers: [id] })}
                </p>
            ))}
            {!running && data?.draining.map((id) => (
                <p key={id}>
                    <Tag level="warning">draining</Tag> Node {id} accepts no replicas.{" "}
                    <a href={route("balancing", "decommission") + query({ nodes: id })}>Show what is left</a>{" "}
                    {cancel("Return to service", { operation: "decommission", brokers: [id] })}
                </p>
            ))}
            {!running && (
                <>
                    <Tabs label="Operations" now={operation.id}
                        tabs={operations.map(({ id, name }) => ({ id, name, link: route("balancing", id) }))} />
                    <BalancingForm key={operation.id} operation={operation} overview={data} onStarted={reload} />
                </>
            )}
            {canceling && <Cancellation target={canceling} onClose={() => { setCanceling(null); reload(); }} />}
        </Page>
    );
}

function Progress({ job }: { job: BalancingJob }): JSX.Element {
    const [done, total] = job.totalBytes > 0 ? [job.doneBytes, job.totalBytes] : [job.doneMoves, job.totalMoves];
    return (
        <>
            <Facts facts={[
                { name: "State", value: job.state, level: job.state === "failed" ? "critical" : undefined },
                { name: "Moves", value: `${count(job.doneMoves)} of ${count(job.totalMoves)}` },
                { name: "Copied", value: share(job.doneBytes, job.totalBytes) },
                { name: "Time left", value: duration(job.timeLeftMs) },
            ]} />
            {job.state === "running" && <p><progress aria-label="Progress" value={done} max={total} /> <a href="/reassign">Current moves</a></p>}
            <div role="status">{job.notes.map((note) => <p key={note}>{note}</p>)}</div>
        </>
    );
}

function Cancellation({ target, onClose }: { target: BalancingRequest; onClose: () => void }): JSX.Element {
    const ends = target.operation === "maintenance";
    const act = ends ? "End maintenance" : "Cancel operation";
    return (
        <ActionDialog title={act} act={act} danger={!ends} done={ends ? "Maintenance ended" : "Operation canceled"} onClose={onClose}
            work={() => request("DELETE", "/balancing", target)}>
            <p>
                {ends ? "The node leads its partitions again once it is in sync."
                    : target.operation === "rebalance" ? "All reassignments in progress are reverted. Completed moves stay."
                    : "The operation's moves in progress are reverted. Completed moves stay."}
            </p>
        </ActionDialog>
    );
}
