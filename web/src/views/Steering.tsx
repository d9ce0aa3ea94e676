import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { has, query, request } from "../api/client";
import { usePreview } from "../api/hooks";
import type { components } from "../api/schema";
import type { Group } from "../api/types";
import { route } from "../router";
import { count, plural } from "../ui/format";
import { ActionDialog, Failure, Field, Skeleton } from "../ui/parts";

type SkipResult = components["schemas"]["SkipResult"];

/** The Pause and Resume buttons of a group, with their dialog. */
export function PauseButtons({ group, changed }: { group: Group; changed: () => void }): JSX.Element | null {
    const [action, setAction] = useState<"pause" | "resume" | null>(null);
    if (group.type === "streams" || !has("POST", "/groups/{group}/pause")) {
        return null;
    }
    const close = (): void => {
        setAction(null);
        changed();
    };
    return (
        <>
            {(group.paused || group.pendingMove) && (
                <button type="button" class="primary" onClick={() => setAction("resume")}>Resume</button>
            )}
            {group.paused !== "*" && <button type="button" onClick={() => setAction("pause")}>Pause</button>}
            {action && <PauseDialog group={group} isPause={action === "pause"} onClose={close} />}
        </>
    );
}

function PauseDialog({ group, isPause, onClose }: { group: Group; isPause: boolean; onClose: () => void }): JSX.Element {
    const [topic, setTopic] = useState("");
    const [partition, setPartition] = useState("");
    const partitions = group.offsets.filter((one) => one.topic === topic).map((one) => one.partition).sort((a, b) => a - b);
    const verb = isPause ? "Pause" : "Resume";
    const body = { partitions: topic === "" ? null : partition === "" ? topic : `${topic}:${partition}` };
    const chooseTopic = (next: string): void => {
        setTopic(next);
        setPartition("");
    };
    return (
        <ActionDialog title={`${verb} ${group.group}`} act={verb} done={`${verb}d ${group.group}`} onClose={onClose}
            work={() => request("POST", route("groups", group.group, verb.toLowerCase()), body)}>
            <p>
                {isPause
                    ? "The consumers keep running, commit what they have processed, and get nothing more until you resume the group."
                    : "The consumers continue from their committed offsets."}
            </p>
            {!isPause && group.pendingMove && <p class="is-warning">This also ends the unfinished <code>{group.pendingMove}</code>.</p>}
            <div class="row">
                <Field label="Topic">
                    <select value={topic} onChange={(event) => chooseTopic(event.currentTarget.value)}>
                        <option value="">all topics</option>
                        {group.topics.map((one) => <option key={one}>{one}</option>)}
                    </select>
                </Field>
                <Field label="Partition">
                    <select value={partition} disabled={topic === ""} onChange={(event) => setPartition(event.currentTarget.value)}>
                        <option value="">all</option>
                        {partitions.map((one) => <option key={one} value={one}>{one}</option>)}
                    </select>
                </Field>
            </div>
        </ActionDialog>
    );
}

interface SkipProps {
    group: string;
    topic: string;
    partition: number;
    onClose: () => void;
}

/** Passes over the records at a running group's committed offset, after a preview that links to them. */
export function SkipDialog({ group, topic, partition, onClose }: SkipProps): JSX.Element {
    const [through, setThrough] = useState("");
    const [to, setTo] = useState("");
    const path = route("groups", group, "skip");
    const body = { topic, partition, through: through === "" ? null : Number(through), to: to.trim() === "" ? null : to.trim() };
    const { data: plan, problem } = usePreview<SkipResult>(path, { ...body, dryRun: true });
    const linkTo = (offset: number): string =>
        route("topics", topic, "messages") + query({ partition, from: `offset:${offset}`, record: `${partition}:${offset}` });
    return (
        <ActionDialog title={`Skip in ${topic} ${partition}`} act="Skip" danger ready={plan !== null} onClose={onClose}
            done={`${group} has skipped ${plural(plan?.count ?? 0, "record")}`}
            work={() => request("POST", path, { ...body, from: plan?.from })}>
            <div class="row">
                <Field label="Through offset">
                    <input type="number" min={0} placeholder="the next record" value={through}
                        onInput={(event) => setThrough(event.currentTarget.value)} />
                </Field>
                <Field label="Copy to topic">
                    <input placeholder="no copy" value={to} onInput={(event) => setTo(event.currentTarget.value)} />
                </Field>
            </div>
            {problem ? <Failure problem={problem} /> : plan === null ? <Skeleton rows={2} /> : (
                <p role="status">
                    {plan.isInterrupted && "This finishes an interrupted skip. "}
                    The group will skip {plural(plan.count, "record")} and continue at offset {count(plan.newOffset)}. Open offset
                    {plan.offsets.map((offset, index) => (
                        <span key={offset}>{index === 0 ? " " : ", "}<a href={linkTo(offset)}>{count(offset)}</a></span>
                    ))}
                    {plan.count > plan.offsets.length ? "…" : "."}
                </p>
            )}
        </ActionDialog>
    );
}
