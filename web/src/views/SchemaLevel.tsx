import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ApiError, request } from "../api/client";
import { useApi } from "../api/hooks";
import { registryPath } from "../api/registry";
import { ActionDialog, Field } from "../ui/parts";

const levels: Record<string, string> = {
    BACKWARD: "A new schema can read data written with the latest version. Upgrade consumers first.",
    BACKWARD_TRANSITIVE: "A new schema can read data written with any version. Upgrade consumers first.",
    FORWARD: "The latest version can read data written with a new schema. Upgrade producers first.",
    FORWARD_TRANSITIVE: "Every version can read data written with a new schema. Upgrade producers first.",
    FULL: "A new schema is backward and forward compatible with the latest version.",
    FULL_TRANSITIVE: "A new schema is backward and forward compatible with every version.",
    NONE: "Any change is accepted, even if it breaks consumers.",
};

const configPath = (subject: string | null): string => (subject === null ? registryPath("config") : registryPath("config", subject));

/** The effective compatibility level of a subject, or the default level. It is empty until loaded, and without permission. */
export function useLevel(subject: string | null): { level: string; reload: () => void } {
    const { data, reload } = useApi<{ compatibilityLevel?: string }>(`${configPath(subject)}?defaultToGlobal=true`);
    return { level: data?.compatibilityLevel ?? "", reload };
}

export function LevelDialog({ subject, current, onClose }: { subject: string | null; current: string; onClose: () => void }): JSX.Element {
    const [level, setLevel] = useState(current);
    const work = async () => {
        try {
            await (level === "" ? request("DELETE", configPath(subject)) : request("PUT", configPath(subject), { compatibility: level }));
        } catch (error) {
            const alreadyInherits = level === "" && error instanceof ApiError && error.status === 404;
            if (!alreadyInherits) {
                throw error;
            }
        }
    };
    const title = subject === null ? "Default compatibility" : `Compatibility of ${subject}`;
    return (
        <ActionDialog title={title} act="Save" work={work} done="Compatibility level saved" onClose={onClose}>
            <Field label="Level"
                hint={levels[level] ?? "Removes the subject's whole configuration, including normalization and default rules."}>
                <select value={level} onChange={(event) => setLevel(event.currentTarget.value)}>
                    {Object.keys(levels).map((name) => <option key={name} value={name}>{name}</option>)}
                    {subject !== null && <option value="">Use the registry's defaults</option>}
                </select>
            </Field>
        </ActionDialog>
    );
}
