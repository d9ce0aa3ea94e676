// The lists that the search box covers. They are the pages' own routes, so a user finds only what those pages would show.
import { has, query, request, session } from "../api/client";
import { exchangeLink, managementPath, type Named, queueLink } from "../api/queues";
import type { Acl, FlowGraph, GroupRow, Node, Quota, Schemas, SubjectRow, TopicRow, Transaction, User } from "../api/types";
import { indexOf } from "../flow/graph";
import { kindOf, pageOf } from "../flow/objects";
import { route } from "../router";

export interface Hit { kind: string; name: string; link: string }

/** Returns the response of a path. A response is reused while the search box stays open. */
export type Get = <T>(path: string) => Promise<T>;

export interface Source {
    /** What is missing from the results if the source fails. */
    name: string;
    isAvailable: () => boolean;
    /** Returns candidates, which need not all match. */
    list: (get: Get, search: string) => Promise<Hit[]>;
}

const maxRows = 200;

/** A list that the node searches. */
const paged = <T>(name: string, path: string, sort: string, hitsOf: (row: T) => Hit[]): Source => ({
    name, isAvailable: () => has("GET", path),
    list: async (get, search) => (await get<T[]>(path + query({ search, sort, limit: maxRows }))).flatMap(hitsOf),
});

const whole = <T>(name: string, path: string, hitOf: (row: T) => Hit, isAvailable = () => has("GET", path)): Source =>
    ({ name, isAvailable, list: async (get) => (await get<T[]>(path)).map(hitOf) });

const hasQueues = (): boolean => session.value?.queues === true;
const searched = (page: string, q: string): string => page + query({ q });
const inHost = ({ vhost, name }: Named): string => (vhost === "/" ? name : `${name} (${vhost})`);

/** The kinds that only the flow graph lists without starting their service. */
const flowKinds = ["connector", "query", "link", "producer", "consumer"];

export const sources: readonly Source[] = [
    paged<TopicRow>("topics", "/topics", "name", ({ name }) => [{ kind: "Topic", name, link: route("topics", name) }]),
    paged<GroupRow>("groups", "/groups", "group", ({ group, type }) =>
        [{ kind: type === "share" ? "Share group" : "Group", name: group,
            link: route(type === "share" ? "share-groups" : "groups", group) }]),
    whole<Named>("queues", managementPath("queues"),
        (queue) => ({ kind: "Queue", name: inHost(queue), link: queueLink(queue.vhost, queue.name) }), hasQueues),
    whole<Named>("exchanges", managementPath("exchanges"),
        (one) => ({ kind: "Exchange", name: inHost(one), link: exchangeLink(one.vhost, one.name) }), hasQueues),
    whole<SubjectRow>("schemas", "/schemas", ({ subject }) => ({ kind: "Schema", name: subject, link: route("schemas", subject) })),
    {
        name: "connectors, queries, links and clients", isAvailable: () => has("GET", "/flow"),
        list: async (get) => {
            const graph = await get<FlowGraph>("/flow");
            const index = indexOf(graph);
            return graph.nodes.filter(({ kind }) => flowKinds.includes(kind))
                .map((node) => ({ kind: kindOf(node), name: node.name, link: pageOf(index, node) }));
        },
    },
    paged<User>("users", "/users", "name", ({ name }) => [{ kind: "User", name, link: searched("/security/users", name) }]),
    paged<Acl>("ACLs", "/acls", "principal", ({ principal }) =>
        [{ kind: "ACLs", name: principal, link: searched("/security", principal) }]),
    paged<Quota>("quotas", "/quotas", "entity", ({ entity }) => Object.values(entity).filter((name) => name !== null)
        .map((name) => ({ kind: "Quota", name, link: searched("/security/quotas", name) }))),
    paged<Transaction>("transactions", "/transactions", "", ({ transactionalId: id }) =>
        [{ kind: "Transaction", name: id, link: `/transactions${query({ id })}` }]),
    whole<Node>("nodes", "/nodes", ({ id }) => ({ kind: "Node", name: `node ${id}`, link: route("nodes", id) })),
    {
        name: "MQTT clients", isAvailable: () => has("GET", "/mqtt/clients"),
        list: async (get, search) => (await get<Schemas["MqttClients"]>(`/mqtt/clients${query({ search })}`)).clients
            .map(({ clientId }) => ({ kind: "MQTT client", name: clientId, link: searched("/mqtt", clientId) })),
    },
];

/** Returns a function that requests each path once. */
export function createGet(abort: AbortSignal): Get {
    const responses = new Map<string, Promise<unknown>>();
    return <T>(path: string) => {
        const response = responses.get(path) ?? request<T>("GET", path, undefined, abort);
        responses.set(path, response);
        return response as Promise<T>;
    };
}
