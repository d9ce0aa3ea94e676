import type { JSX } from "preact";
import { useId, useRef, useState } from "preact/hooks";
import { type Config, connectPath, type Setting } from "../api/connect";
import { useApi } from "../api/hooks";
import { Field, Section } from "../ui/parts";

interface Editing {
    config: Config;
    /** Whether to show the errors of empty fields. */
    submitted: boolean;
    onInput: (config: Config) => void;
    /** Called when a field is complete. Validation may connect to a server, so half-typed values are not validated. */
    onCommit: (config: Config) => void;
}

const unchecked = (name: string): Setting["value"] => ({ name, recommended_values: [], errors: [], visible: true });

/** Adds the settings of a chosen converter after it. Validation lists them only if they have errors. */
function useConverterSettings(role: string, config: Config, settings: Setting[]): Setting[] {
    const path = config[role] ? connectPath("connector-plugins", config[role], "config") : null;
    const added = (useApi<NonNullable<Setting["definition"]>[]>(path).data ?? []).filter(({ name }) => !name.endsWith(".")).map((one) => ({
        definition: { ...one, group: role === "key.converter" ? "Key converter" : "Value converter" },
        value: settings.find(({ value }) => value.name === `${role}.${one.name}`)?.value ?? unchecked(`${role}.${one.name}`),
    }));
    return settings.filter((setting) => !added.some(({ value }) => value === setting.value))
        .flatMap((setting) => (setting.value.name === role ? [setting, ...added] : [setting]));
}

/** The fields of a connector's settings, in groups. Those that are rarely needed are hidden at first. */
export function SettingGroups({ validated, fixed, ...editing }: Editing & { validated: Setting[]; fixed: string[] }): JSX.Element {
    const withKeys = useConverterSettings("key.converter", editing.config, validated);
    const settings = useConverterSettings("value.converter", editing.config, withKeys);
    const [search, setSearch] = useState("");
    const [showsAll, setShowsAll] = useState(false);

    // A field must not vanish when the user clears or corrects it.
    const used = useRef(new Set<string>()).current;
    Object.keys(editing.config).forEach((name) => used.add(name));
    settings.filter(({ value }) => value.errors.length > 0).forEach(({ value }) => used.add(value.name));
    const undeclared = Object.keys(editing.config).filter((name) => !settings.some(({ value }) => value.name === name))
        .map((name): Setting => ({ definition: null, value: unchecked(name) }));
    const isCommon = ({ definition, value }: Setting) => definition?.required || definition?.importance === "HIGH"
        || /^(transforms|(transforms|predicates)\..*(?<!plugin\.version)|(key|value)\.converter(\.schemas\.enable)?)$/.test(value.name);
    const term = search.trim().toLowerCase();
    const shown = [...settings, ...undeclared]
        .filter(({ value }) => !fixed.includes(value.name) && value.name.toLowerCase().includes(term))
        .filter((setting) => used.has(setting.value.name) || (setting.value.visible && (showsAll || term !== "" || isCommon(setting))));
    const groupOf = ({ definition }: Setting) => (definition ? definition.group || "Connector" : "Other");
    return (
        <>
            <div class="tools">
                <input type="search" aria-label="Find a setting" placeholder="Find a setting" value={search}
                    onInput={(event) => setSearch(event.currentTarget.value)} />
                <label class="check">
                    <input type="checkbox" checked={showsAll} onChange={() => setShowsAll(!showsAll)} />Show all settings
                </label>
            </div>
            {shown.length === 0 && <div class="empty"><p>No matching settings. To add a client override, edit the JSON.</p></div>}
            {[...new Set(shown.map(groupOf))].map((group) => (
                <Section key={group} title={group}>
                    <div class="columns">
                        {shown.filter((setting) => groupOf(setting) === group).map((setting) =>
                            <SettingField key={setting.value.name} setting={setting} {...editing} />)}
                    </div>
                </Section>
            ))}
        </>
    );
}

function SettingField({ setting, config, submitted, onInput, onCommit }: Editing & { setting: Setting }): JSX.Element {
    const { definition, value } = setting;
    const id = useId();
    const { [value.name]: text, ...others } = config;
    const errors = submitted || text !== undefined ? value.errors : [];
    const choices = definition?.type === "BOOLEAN" ? ["true", "false"] : value.recommended_values;
    const changed = (event: Event) => {
        const typed = (event.currentTarget as HTMLInputElement).value;
        return typed === "" ? others : { ...config, [value.name]: typed };
    };
    const common = {
        "name": value.name,
        "value": text ?? "",
        "aria-invalid": errors.length > 0,
        "aria-describedby": id,
        "onInput": (event: Event) => onInput(changed(event)),
        "onChange": (event: Event) => onCommit(changed(event)),
    };
    const hint = <span id={id}>{errors.length > 0 ? <span class="is-critical">{errors.join(" ")}</span> : definition?.documentation}</span>;
    return (
        <Field label={value.name + (definition?.required ? " (required)" : "")} hint={hint}>
            {definition?.type === "PASSWORD" ? <input {...common} type="password" autocomplete="new-password" />
                : choices.length > 0 && definition?.type !== "LIST" ? (
                    <select {...common}>
                        <option value="">{definition?.required ? "Choose…" : `default (${definition?.default_value || "not set"})`}</option>
                        {[...new Set(text ? [...choices, text] : choices)].map((one) => <option key={one} value={one}>{one}</option>)}
                    </select>
                )
                : text?.includes("\n") ? <textarea {...common} rows={4} spellcheck={false} />
                : <input {...common} spellcheck={false} placeholder={text === "" ? "(empty)" : definition?.default_value ?? ""} />}
        </Field>
    );
}
