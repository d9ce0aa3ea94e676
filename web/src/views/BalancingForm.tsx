import type { JSX } from "preact";
import { useId } from "preact/hooks";
import type { BalancingOverview, BalancingRequest } from "../api/balancing";
import { useApi } from "../api/hooks";
import type { Node, TopicRow } from "../api/types";
import { useParam } from "../router";
import { Field } from "../ui/parts";
import { BalancingPreview } from "./BalancingPreview";

export const operations = [
    { id: "rebalance", name: "Rebalance", flag: "leadersOnly", flagLabel: "Move leaders only",
        about: "Evens out disk use, replicas, leaders and traffic, and copies as little as possible." },
    { id: "decommission", name: "Decommission", flag: "allowFewerRacks", flagLabel: "Allow fewer racks",
        about: "Moves all replicas off the nodes, removes them from the controller quorum and unregisters them." },
    { id: "maintenance", name: "Maintenance", flag: "allowOffline", flagLabel: "Allow leaders that cannot move",
        about: "Moves the leaders off the nodes until you end the maintenance. Replicas stay." },
    { id: "replication-factor", name: "Replication factor", flag: "allowFewerRacks", flagLabel: "Allow fewer racks",
        about: "Adds or removes replicas of a topic." },
] as const;

interface Props { operation: (typeof operations)[number]; overview: BalancingOverview | null; onStarted: () => void }

/** Collects an operation's arguments, and previews it as soon as they are complete. A changed overview renews the preview. */
export function BalancingForm({ operation: { id, flag, flagLabel, about }, overview, onStarted }: Props): JSX.Element {
    const [forNodes, forTopic] = [id === "decommission" || id === "maintenance", id === "replication-factor"];
    const nodes = useApi<Node[]>(forNodes ? "/nodes" : null).data ?? [];
    const topics = useApi<TopicRow[]>(forTopic ? "/topics" : null).data ?? [];
    const [selected, setSelected] = useParam("nodes");
    const [topic, setTopic] = useParam("topic");
    const [factor, setFactor] = useParam("factor");
    const [flagged, setFlagged] = useParam(flag);
    const list = useId();
    const brokers = nodes.map((node) => node.id).filter((node) => selected.split(",").includes(String(node)));
    const toggle = (node: number) => setSelected((brokers.includes(node) ? brokers.filter((one) => one !== node) : [...brokers, node]).join());
    const body: BalancingRequest = {
        operation: id, [flag]: flagged === "true", ...(forNodes && { brokers }), ...(forTopic && { topic, replicationFactor: Number(factor) }),
    };
    const missing = forNodes && brokers.length === 0 ? "Select a node"
        : forTopic && !topics.some(({ name }) => name === topic) ? "Enter the name of an existing topic"
        : forTopic && factor === "" ? "Enter the replication factor" : null;
    return (
        <>
            <p class="muted">{about}</p>
            <div class="tools">
                {forNodes && (
                    <fieldset>
                        <legend>Nodes</legend>
                        <div class="ticks">
                            {nodes.filter((node) => node.roles.includes("broker")).map((node) => (
                                <label key={node.id} class="check">
                                    <input type="checkbox" checked={brokers.includes(node.id)} onChange={() => toggle(node.id)} />
                                    {node.id}{!node.alive && " (offline)"}
                                </label>
                            ))}
                        </div>
                    </fieldset>
                )}
                {forTopic && (
                    <>
                        <datalist id={list}>{topics.map(({ name }) => <option key={name} value={name} />)}</datalist>
                        <Field label="Topic"><input list={list} value={topic} onInput={(e) => setTopic(e.currentTarget.value)} /></Field>
                        <Field label="New replication factor">
                            <input type="number" min={1} value={factor} onInput={(e) => setFactor(e.currentTarget.value)} />
                        </Field>
                    </>
                )}
                <label class="check">
                    <input type="checkbox" checked={flagged === "true"} onChange={(e) => setFlagged(e.currentTarget.checked ? "true" : "")} />
                    {flagLabel}
                </label>
            </div>
            {missing ? <p class="empty">{missing} to see the plan.</p>
                : <BalancingPreview key={JSON.stringify([body, overview])} body={body} onStarted={onStarted} />}
        </>
    );
}
