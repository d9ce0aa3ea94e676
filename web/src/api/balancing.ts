import type { Schemas } from "./types";

export type BalancingRequest = Pick<Schemas["BalancingBody"], "operation"> & Partial<Schemas["BalancingBody"]>;
export type BalancingPlan = Schemas["BalancingPlanView"];
export type BalancingJob = Schemas["BalancingJobView"];
export type BalancingOverview = Schemas["BalancingOverview"];

/** Names an operation, for headings. */
export function titleOf({ operation, brokers, topic, replicationFactor, leadersOnly }: BalancingRequest): string {
    const nodes = `${brokers?.length === 1 ? "node" : "nodes"} ${brokers?.join(", ")}`;
    switch (operation) {
        case "decommission": return `Decommission ${nodes}`;
        case "maintenance": return `Start maintenance of ${nodes}`;
        case "replication-factor": return `Set the replication factor of ${topic} to ${replicationFactor}`;
        default: return leadersOnly ? "Rebalance the leaders" : "Rebalance the cluster";
    }
}
