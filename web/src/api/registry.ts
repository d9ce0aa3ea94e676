// The node's schema registry, which serves Confluent's API and accepts the console's session.
import { route } from "../router";
import { pretty } from "../ui/text";
import { has, registryRoot, session } from "./client";

export interface Reference { name: string; subject: string; version: number }
export interface SchemaVersion { version: number; id: number; schema: string; schemaType?: string; guid?: string; ts?: number;
    references?: Reference[]; metadata?: object; ruleSet?: object }
export interface Verdict { is_compatible: boolean; messages?: string[] }

export const formatNames: Record<string, string> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

export const registryPath = (...names: (string | number)[]): string => registryRoot + route(...names);

export const hasRegistry = (): boolean => has("GET", "/schemas");

export const mayChangeSchemas = (): boolean => !session.value?.readOnly;

/** Whether records are encoded and decoded with the registry that the schema pages show. */
export const recordsUseRegistry = (): boolean => hasRegistry() && !session.value?.externalSchemaRegistry;

export const formatOf = (entry: SchemaVersion): string => entry.schemaType ?? "AVRO";

export const languageOf = (format: string): "text" | "json" => (format === "PROTOBUF" ? "text" : "json");

export const textOf = (entry: SchemaVersion): string => (formatOf(entry) === "PROTOBUF" ? entry.schema : pretty(entry.schema));

/** Converts the messages of a compatibility check, which only resemble JSON, to sentences. */
export function violationsOf(messages: string[]): string[] {
    return messages.filter((message) => !/^\{(oldSchema|validateFields|compatibility):/.test(message)).map((message) => {
        const version = /^\{oldSchemaVersion: ?(\d+)\}$/.exec(message)?.[1];
        const violation = /^\{errorType:.*?, description:['"](.*?)['"](?:, additionalInfo:['"](.*)['"])?\}$/s.exec(message);
        return version ? `Compared with version ${version}.`
            : violation ? violation.slice(1).filter(Boolean).map((part) => part.replace(/\.?$/, ".")).join(" ")
            : message;
    });
}
