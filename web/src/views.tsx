import type { ComponentType } from "preact";
import { useEffect, useState } from "preact/hooks";
import { has, session } from "./api/client";
import { Failure, Skeleton } from "./ui/parts";
import { asProblem } from "./api/hooks";
import type { Problem } from "./api/types";

/** A view of the menu. It is there when the broker has a route that it shows. */
export interface View {
    name: string;
    /** The first part of its path. */
    path: string;
    /** Goes there, after `g`. */
    key: string;
    needs: string | readonly string[] | (() => boolean);
    /** The heading of its group in the menu. */
    heading?: string;
    page: ComponentType;
}

/** Loads a view's code when it is first shown. */
function later(load: () => Promise<ComponentType>): ComponentType {
    let known: ComponentType | null = null;
    return function Later() {
        const [Found, setFound] = useState<ComponentType | null>(() => known);
        const [problem, setProblem] = useState<Problem | null>(null);
        useEffect(() => {
            if (!known) {
                load().then((page) => {
                    known = page;
                    setFound(() => page);
                }, (error: unknown) => setProblem(asProblem(error)));
            }
        }, []);
        return Found ? <Found /> : problem ? <Failure problem={problem} retry={() => location.reload()} /> : <Skeleton />;
    };
}

const all: readonly View[] = [
    { name: "Overview", path: "", key: "o", needs: "/overview",
        page: later(async () => (await import("./views/Overview")).Overview) },
    { name: "Flow", path: "flow", key: "f", needs: "/flow",
        page: later(async () => (await import("./views/Flow")).Flow) },
    { name: "Topics", heading: "Data", path: "topics", key: "t", needs: "/topics",
        page: later(async () => (await import("./views/Topics")).Topics) },
    { name: "Queues", heading: "Data", path: "queues", key: "u", needs: () => session.value?.queues === true,
        page: later(async () => (await import("./views/Queues")).Queues) },
    { name: "MQTT", heading: "Data", path: "mqtt", key: "m", needs: "/mqtt/clients",
        page: later(async () => (await import("./views/Mqtt")).Mqtt) },
    { name: "Schemas", heading: "Data", path: "schemas", key: "h", needs: "/schemas",
        page: later(async () => (await import("./views/Schemas")).Schemas) },
    { name: "Connectors", heading: "Processing", path: "connectors", key: "k", needs: () => session.value?.connect === true,
        page: later(async () => (await import("./views/Connectors")).Connectors) },
    { name: "SQL", heading: "Processing", path: "queries", key: "q", needs: () => session.value?.sql === true,
        page: later(async () => (await import("./views/Sql")).Sql) },
    { name: "Clients", heading: "Applications", path: "clients", key: "c", needs: "/clients",
        page: later(async () => (await import("./views/Clients")).Clients) },
    { name: "Top", heading: "Applications", path: "top", key: "p", needs: "/top",
        page: later(async () => (await import("./views/Top")).Top) },
    { name: "Groups", heading: "Applications", path: "groups", key: "g", needs: "/groups",
        page: later(async () => (await import("./views/Groups")).Groups) },
    { name: "Share groups", heading: "Applications", path: "share-groups", key: "s", needs: "/share-groups/{group}",
        page: later(async () => (await import("./views/ShareGroups")).ShareGroups) },
    { name: "Transactions", heading: "Applications", path: "transactions", key: "x", needs: "/transactions",
        page: later(async () => (await import("./views/Transactions")).Transactions) },
    { name: "Nodes", heading: "Cluster", path: "nodes", key: "n", needs: "/nodes",
        page: later(async () => (await import("./views/Nodes")).Nodes) },
    { name: "Balancing", heading: "Cluster", path: "balancing", key: "b", needs: "/balancing",
        page: later(async () => (await import("./views/Balancing")).Balancing) },
    { name: "Reassign", heading: "Cluster", path: "reassign", key: "r", needs: "/reassignments",
        page: later(async () => (await import("./views/Reassign")).Reassign) },
    { name: "Cluster links", heading: "Cluster", path: "links", key: "l", needs: "/links",
        page: later(async () => (await import("./views/Links")).Links) },
    { name: "Security", heading: "Access", path: "security", key: "e", needs: ["/acls", "/users", "/quotas", "/tokens"],
        page: later(async () => (await import("./views/Security")).Security) },
    { name: "Audit", heading: "Access", path: "audit", key: "a", needs: "/audit",
        page: later(async () => (await import("./views/Audit")).Audit) },
];

export const views = (): readonly View[] =>
    all.filter(({ needs }) => (typeof needs === "function" ? needs() : [needs].flat().some((route) => has("GET", route))));
