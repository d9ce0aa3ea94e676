import type { Entity } from "../api/sql";
import { cellText, type Grid } from "./results";

interface Schema { type: string; fields?: Field[] | null; memberSchema?: Schema | null; keySchema?: Schema;
    parameters?: { precision: number; scale: number } }
interface Field { name: string; schema: Schema; type?: string }

/** The field that holds the rows of each list, followed by its columns. */
const lists: Record<string, string[]> = {
    streams: ["streams", "name", "topic", "keyFormat", "valueFormat", "isWindowed"],
    tables: ["tables", "name", "topic", "keyFormat", "valueFormat", "isWindowed"],
    queries: ["queries", "id", "queryType", "state", "lag", "failedRecords", "queryString"],
    kafka_topics: ["topics", "name", "partitions", "replicas"],
    kafka_topics_extended: ["topics", "name", "partitions", "replicas", "consumerCount", "consumerGroupCount"],
    function_names: ["functions", "name", "type", "category"],
    properties: ["properties", "name", "value"],
    variables: ["variables", "name", "value"],
    connector_list: ["connectors", "name", "type", "className", "state"],
    connector_plugins_list: ["connectorsPlugins", "className", "type", "version"],
};

const gridOf = (names: string[], rows: unknown[][]): Grid => ({
    columns: names.map((name, index) =>
        ({ name: name.replace(/[A-Z]/g, "_$&").toUpperCase(), type: typeof rows[0]?.[index] === "number" ? "BIGINT" : "STRING" })),
    rows: rows.map((cells, id) => ({ id, cells: cells.map(cellText) })),
});

/** Presents the response to a statement that is not a query: a list as a table, and a description as an outline. */
export function describeEntity({ "@type": type, ...entity }: Entity): { grid?: Grid; text?: string } {
    delete entity["statementText"];
    const [list, ...names] = lists[String(type)] ?? [];
    if (list) {
        const rows = (entity[list] as (Entity & { replicaInfo?: number[] })[])
            .map((item): Entity => ({ partitions: item.replicaInfo?.length, replicas: item.replicaInfo?.[0], ...item }));
        return { grid: gridOf(names, rows.map((row) => names.map((name) => row[name]))) };
    }

    const { sourceDescription: source, types, commandStatus } = entity as
        { sourceDescription?: { extended: boolean; fields: Field[] }; types?: Record<string, Schema>; commandStatus?: { message: string } };
    const fields = source?.extended === false ? source.fields : types && Object.entries(types).map(([name, schema]) => ({ name, schema }));
    return fields ? { grid: gridOf(["name", "type"], fields.map((field) => [field.name, columnType(field)])) }
        : { text: outline(commandStatus?.message ?? entity["message"] ?? entity).join("\n") };
}

const columnType = ({ schema, type }: Field): string => typeName(schema) + (type ? ` ${type}` : "");

const declaration = (field: Field): string => `${field.name} ${columnType(field)}`;

function typeName({ type, fields, memberSchema, keySchema, parameters }: Schema): string {
    const key = type === "MAP" ? `${keySchema ? typeName(keySchema) : "STRING"}, ` : "";
    return fields ? `${type}<${fields.map(declaration).join(", ")}>`
        : memberSchema ? `${type}<${key}${typeName(memberSchema)}>`
        : parameters ? `${type}(${parameters.precision}, ${parameters.scale})` : type;
}

function outline(value: unknown): string[] {
    if (Array.isArray(value)) {
        return value.flatMap((item) => outline(item).map((line, index) => (index === 0 ? "- " : "  ") + line));
    }

    if (!(value instanceof Object)) {
        return String(value ?? "").split("\n").filter(Boolean);
    }

    if ("schema" in value && value.schema instanceof Object) {
        return [declaration(value as Field)];
    }

    return Object.entries(value).flatMap(([name, member]) => {
        const lines = outline(member);
        const isBlock = lines.length > (member instanceof Object ? 0 : 1);
        return isBlock ? [`${name}:`, ...lines.map((line) => `  ${line}`)] : lines.map((line) => `${name}: ${line}`);
    });
}
