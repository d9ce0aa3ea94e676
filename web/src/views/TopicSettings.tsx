import type { JSX } from "preact";
import { useId } from "preact/hooks";
import { query } from "../api/client";
import { useApi } from "../api/hooks";
import type { Config } from "../api/types";

export interface Setting { name: string; value: string }

/** Converts the rows to a request's `configs`. Throws if a name is repeated. */
export function toConfigs(settings: Setting[]): Record<string, string> {
    const entries = settings.map(({ name, value }) => [name.trim(), value.trim()] as const).filter(([name]) => name !== "");
    const repeated = entries.find(([name], index) => entries.findIndex(([other]) => other === name) < index);
    if (repeated) {
        throw new Error(`${repeated[0]} is set twice. Remove one of the values.`);
    }

    return Object.fromEntries(entries);
}

interface Props {
    settings: Setting[];
    /** An existing topic whose setting names are offered as suggestions. */
    example: string | undefined;
    onChange: (settings: Setting[]) => void;
}

/** Edits arbitrary settings of a new topic. */
export function TopicSettings({ settings, example, onChange }: Props): JSX.Element {
    const list = useId();
    const known = useApi<Config[]>(example && settings.length > 0 ? `/configs${query({ type: "topic", name: example })}` : null).data;
    const update = (index: number, change: Partial<Setting>) =>
        onChange(settings.map((setting, at) => (at === index ? { ...setting, ...change } : setting)));
    return (
        <fieldset>
            <legend>Other settings</legend>
            <datalist id={list}>{known?.map(({ name }) => <option key={name} value={name} />)}</datalist>
            {settings.map(({ name, value }, index) => (
                <div key={index} class="setting">
                    <input aria-label={`Setting ${index + 1} name`} placeholder="name" list={list} required={value !== ""} value={name}
                        onInput={(event) => update(index, { name: event.currentTarget.value })} />
                    <input aria-label={`Setting ${index + 1} value`} placeholder="value, such as 3d or 10GiB" value={value}
                        onInput={(event) => update(index, { value: event.currentTarget.value })} />
                    <button type="button" aria-label={`Remove setting ${index + 1}`}
                        onClick={() => onChange(settings.filter((_, at) => at !== index))}>×</button>
                </div>
            ))}
            <div>
                <button type="button" class="small" onClick={() => onChange([...settings, { name: "", value: "" }])}>Add a setting</button>
            </div>
        </fieldset>
    );
}
