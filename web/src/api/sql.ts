// The node's SQL service, which serves ksqlDB's REST API and accepts the console's session.
import type { ResultColumn } from "../sql/results";
import { quoteName } from "../sql/script";
import { openResponse, request, sqlRoot } from "./client";

export interface SqlSession { streamsProperties: Record<string, string>; sessionVariables: Record<string, string> }
export interface Vocabulary { keywords: string[]; functions: string[]; topics: string[];
    sources: { name: string; type: string; columns: ResultColumn[] }[] }
export interface SqlError { message: string; position?: { offset: number; length: number } | undefined }
export interface Progress { records: number; total: number | null; skipped: number; firstError?: string | null }
export interface Header { schema?: string; columnNames: string[]; columnTypes: string[] }
export interface QueryElement { header?: Header; row?: { columns: unknown[]; tombstone?: boolean }; progress?: Progress;
    errorMessage?: SqlError }
export interface RunningQuery { id: string; queryString: string; queryType: string; state: string; sinkKafkaTopics: string[];
    principal: string; lag: number | null; failedRecords: number; stateBytes: number; nodes: number[];
    queryErrors: { timestamp: number; errorMessage: string }[] }
export type Entity = Record<string, unknown>;

export const execute = (ksql: string, settings?: SqlSession, abort?: AbortSignal): Promise<Entity[]> =>
    request("POST", `${sqlRoot}/ksql`, { ksql, ...settings }, abort);

export const listQueries = async (abort: AbortSignal): Promise<RunningQuery[]> =>
    (await execute("SHOW QUERIES;", undefined, abort))[0]!["queries"] as RunningQuery[];

export const columnsOf = ({ schema, columnNames, columnTypes }: Header): ResultColumn[] => columnNames.map((name, index) =>
    ({ name, type: columnTypes[index]!, isKey: schema?.includes(`${quoteName(name)} ${columnTypes[index]} KEY`) === true }));

/** Preserves the numbers that a double would change, for JSON.stringify. */
const exactNumbers = (_: string, value: unknown, context?: { source?: string }): unknown =>
    (typeof value === "number" && context?.source && context.source !== String(value)
        ? (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON(context.source)
        : value);

/** Yields a query's elements as they arrive. Leaving the loop closes the connection, which ends the query. */
export async function* streamQuery(ksql: string, settings?: SqlSession, abort?: AbortSignal): AsyncGenerator<QueryElement> {
    const response = await openResponse("POST", `${sqlRoot}/query?progress=true`, { ksql, ...settings }, abort);
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    const read = () => reader.read().catch(() => {
        throw new Error("The connection to the node was lost, so the result is incomplete. Run the query again.");
    });
    try {
        for (let rest = "", done = false; !done;) {
            const chunk = await read();
            const lines = (rest + (chunk.value ?? "\n")).split("\n");
            [rest, done] = [lines.pop()!, chunk.done];
            for (const line of lines.filter((one) => one.includes("{"))) {
                yield JSON.parse(line.slice(line.indexOf("{"), line.lastIndexOf("}") + 1), exactNumbers) as QueryElement;
            }
        }
    } finally {
        await reader.cancel().catch(() => undefined);
    }
}

/** Returns the columns that the service infers for a topic. */
export async function topicColumns(topic: string): Promise<ResultColumn[]> {
    for await (const { header } of streamQuery(`SELECT * FROM ${quoteName(topic)} LIMIT 0;`)) {
        if (header) {
            return columnsOf(header);
        }
    }

    return [];
}
