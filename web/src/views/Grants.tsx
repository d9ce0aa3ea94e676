import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { request } from "../api/client";
import { ActionDialog, Field } from "../ui/parts";

/** The names that an application may use, each list as typed. */
export interface Grants { produceTo: string; consumeFrom: string; groups: string; transactionalIds: string }

export const noGrants: Grants = { produceTo: "", consumeFrom: "", groups: "", transactionalIds: "" };

const namesOf = (text: string): string[] => text.split(",").map((name) => name.trim()).filter((name) => name !== "");

export const isEmpty = (grants: Grants): boolean => Object.values(grants).every((text: string) => namesOf(text).length === 0);

/** Returns what is missing from the form, or null. */
export function findGap(grants: Grants): string | null {
    const has = (field: keyof Grants) => namesOf(grants[field]).length > 0;
    return has("consumeFrom") && !has("groups") ? "A consumer needs a group. Use * for any group."
        : has("groups") && !has("consumeFrom") ? "A group needs a topic to consume from."
        : has("transactionalIds") && !has("produceTo") ? "A transactional ID needs a topic to produce to."
        : null;
}

export const grant = (principal: string, grants: Grants): Promise<void> => request("POST", "/acls/grant",
    { principal, ...Object.fromEntries(Object.entries(grants).map(([field, text]: [string, string]) => [field, namesOf(text)])) });

/** The inputs for a producer's and a consumer's permissions. */
export function GrantFields({ grants, onChange }: { grants: Grants; onChange: (grants: Grants) => void }): JSX.Element {
    const input = (field: keyof Grants, label: string) => (
        <Field label={label}>
            <input value={grants[field]} autocomplete="off" spellcheck={false}
                onInput={(event) => onChange({ ...grants, [field]: event.currentTarget.value })} />
        </Field>
    );
    const gap = findGap(grants);
    return (
        <>
            <div class="row">{input("produceTo", "Produce to topics")}{input("transactionalIds", "Transactional IDs (optional)")}</div>
            <div class="row">{input("consumeFrom", "Consume from topics")}{input("groups", "Consumer groups")}</div>
            <p class={gap ? "is-warning" : "muted"} role="status">
                {gap ?? "Separate names with commas. shop-* is every name that starts with shop-."}
            </p>
        </>
    );
}

/** Creates all ACLs of a producer or a consumer in one step. */
export function GrantDialog({ user, onClose }: { user: string; onClose: () => void }): JSX.Element {
    const [name, setName] = useState(user === "" ? "" : `User:${user}`);
    const [grants, setGrants] = useState(noGrants);
    const principal = name.includes(":") ? name : `User:${name}`;
    return (
        <ActionDialog title="Grant access" act="Grant" ready={name !== "" && !isEmpty(grants) && findGap(grants) === null}
            done={`Granted access to ${principal}`} work={() => grant(principal, grants)} onClose={onClose}>
            <Field label="Principal" hint="alice, or Group:analysts">
                <input value={name} autofocus autocomplete="off" onInput={(event) => setName(event.currentTarget.value)} />
            </Field>
            <GrantFields grants={grants} onChange={setGrants} />
        </ActionDialog>
    );
}
