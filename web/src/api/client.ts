import { signal } from "@preact/signals";
import { plural } from "../ui/format";
import type { Problem, Session } from "./types";

/** What the API refused or could not do, with the server's own words. */
export class ApiError extends Error {
    constructor(readonly status: number, readonly problem: Problem, readonly body = "") {
        super(problem.message);
    }
}

const root = "/api/v1";

/** Paths with this prefix go to the schema registry instead of the console's API. */
export const registryRoot = "/registry";

/** Paths with this prefix go to the Connect worker. */
export const connectRoot = "/connect";

/** Paths with this prefix go to the SQL service. */
export const sqlRoot = "/sql";

/** Paths with this prefix go to RabbitMQ's management API. */
export const queuesRoot = "/rabbitmq";

/** Who is logged in here, and what this node allows; null until it has answered. */
export const session = signal<Session | null>(null);

/** Set when an answer says that somebody has to log in first. */
export const loginNeeded = signal(false);

/** The routes that this broker has, as `GET /topics/{topic}`; a view or a button whose route is not there is absent. */
const routes = signal<ReadonlySet<string>>(new Set());

/** Whether the broker has a route, and whether this session may change things when the route does. */
export function has(method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE", path: string): boolean {
    return routes.value.has(`${method} ${path.replace(/\{[^}]+\}/g, "{}")}`) && (method === "GET" || !session.value?.readOnly);
}

/** Asks the API. Throws an ApiError; also when no node answers (status 0). Uploads and downloads are Blobs. */
export async function request<T>(method: string, path: string, body?: unknown, abort?: AbortSignal): Promise<T> {
    const response = await openResponse(method, path, body, abort);
    if (response.headers.has("Content-Disposition")) {
        return await response.blob() as T;
    }

    const text = await response.text();
    const hasLongs = path.startsWith(`${connectRoot}/`) || path.startsWith(`${queuesRoot}/`);
    return (text === "" ? undefined : JSON.parse(text, hasLongs ? keepDigits : undefined)) as T;
}

/** Sends a request and returns the successful response, with its body unread. Throws an ApiError. */
export async function openResponse(method: string, path: string, body?: unknown, abort?: AbortSignal): Promise<Response> {
    try {
        return await send(method, path, body, abort);
    } catch (error) {
        if (!(error instanceof ApiError) || error.status !== 403
            || !(error.problem.error === "CSRF" || error.message.includes("X-CSRF-Token"))) {
            throw error;
        }

        session.value = await (await send("GET", "/session", undefined, abort)).json() as Session; // the node has restarted
        return await send(method, path, body, abort);
    }
}

/** Sends a change whose response has a result for each partition. Throws an ApiError if any partition failed. */
export async function changePartitions(method: string, path: string, body: unknown): Promise<void> {
    const results = await request<{ topic?: string; partition: number; error: string | null }[]>(method, path, body);
    const failed = results.filter(({ error }) => error);
    if (failed.length > 0) {
        const hint = failed.slice(0, 3).map(({ topic, partition, error }) => `${topic ? `${topic}-` : "Partition "}${partition}: ${error}`);
        const message = `The operation failed for ${failed.length} of ${plural(results.length, "partition")}.`;
        throw new ApiError(200, { error: "PARTITIONS_FAILED", message, hint: hint.join(" ") });
    }
}

async function send(method: string, path: string, body: unknown, abort: AbortSignal | undefined): Promise<Response> {
    const headers: Record<string, string> = { Accept: "application/json" };
    if (body !== undefined && !(body instanceof Blob)) {
        headers["Content-Type"] = "application/json";
    }

    // On a GET, the token tells the node not to open the browser's password dialog when the session has expired.
    if (session.value) {
        headers["X-CSRF-Token"] = session.value.csrf;
    }

    let answer: Response;
    try {
        answer = await fetch(address(path), { method, headers, body: body === undefined ? null : body instanceof Blob ? body : JSON.stringify(body), signal: abort ?? null, credentials: "same-origin" });
    } catch (error) {
        if (abort?.aborted) {
            throw error;
        }

        throw new ApiError(0, { error: "NO_ANSWER", message: "This node is not responding.", hint: "It may be restarting. Try again, or use the console on another node." });
    }

    if (!answer.ok) {
        if (answer.status === 401) {
            loginNeeded.value = true;
        }

        const text = await answer.text();
        throw new ApiError(answer.status, readProblem(text, answer.status), text);
    }

    return answer;
}

/** Preserves integers beyond 2^53, such as a source connector's offsets or a message's headers, for JSON.stringify. */
function keepDigits(_: string, value: unknown, context?: { source?: string }): unknown {
    return Number.isInteger(value) && !Number.isSafeInteger(value) && context?.source
        ? (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON(context.source)
        : value;
}

function readProblem(text: string, status: number): Problem {
    try {
        const problem = JSON.parse(text) as Partial<Problem> & { error_code?: number };
        if (typeof problem.message === "string") {
            return { error: String(problem.error ?? problem.error_code ?? status), message: problem.message, ...(problem.hint ? { hint: problem.hint } : {}) };
        }
    } catch {
        // Not ours: a proxy in between, perhaps.
    }

    return { error: `HTTP ${status}`, message: `The node returned HTTP status ${status}.` };
}

/** Asks who is logged in and which routes there are. */
export async function begin(): Promise<void> {
    const now = await request<Session>("GET", "/session");
    routes.value = new Set(now.routes.map((route) => route.replace(/\{[^}]+\}/g, "{}")));
    session.value = now;
    loginNeeded.value = now.loginRequired && now.principal === null;
}

/** The address of a stream or a download. */
export const address = (path: string): string =>
    ([registryRoot, connectRoot, sqlRoot, queuesRoot].some((one) => path.startsWith(`${one}/`)) ? path : root + path);

/** A query without what is empty. */
export function query(values: Record<string, string | number | boolean | null | undefined>): string {
    const all = new URLSearchParams();
    for (const [name, value] of Object.entries(values)) {
        if (value !== null && value !== undefined && value !== "") {
            all.append(name, String(value));
        }
    }

    const text = all.toString();
    return text === "" ? "" : `?${text}`;
}
