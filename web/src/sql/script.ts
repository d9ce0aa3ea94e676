/** A statement of a script. `code` is its text without comments, and with empty strings and quoted names. */
export interface Statement { text: string; code: string; offset: number; tokens: string[] }

const token = /--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|'(?:[^']|'')*'?|`(?:[^`]|``)*`?|"(?:[^"]|"")*"?|[\p{L}\p{N}_]+|\S/gu;

/** Splits a script at the semicolons outside strings, quoted names and comments. */
export function splitScript(script: string): Statement[] {
    const statements: Statement[] = [];
    let tokens: string[] = [];
    let offset = 0;
    const finish = (end: number) => {
        if (tokens.length > 0) {
            const code = tokens.map((one) => (/^['"`]/.test(one) ? "''" : one.toUpperCase())).join(" ");
            statements.push({ text: script.slice(offset, end), code, offset, tokens });
        }

        tokens = [];
    };
    for (const { 0: text, index } of script.matchAll(token)) {
        if (text === ";") {
            finish(index + 1);
        } else if (!/^--|^\/\*[\s\S]*\*\/$/.test(text)) {
            offset = tokens.length === 0 ? index : offset;
            tokens.push(text);
        }
    }

    finish(script.length);
    return statements;
}

/** Returns whether a statement only reads rows. `code` has a space after each token. */
export const isQuery = ({ code }: Statement): boolean => /^(SELECT|PRINT|WITH|FROM|VALUES|PIVOT|UNPIVOT|SUMMARIZE|\()( |$)/.test(code);

/** Returns the white space that puts a statement on its line and column, so that errors refer to the whole script. */
export function paddingOf(script: string, offset: number): string {
    const lines = script.slice(0, offset).split("\n");
    return "\n".repeat(lines.length - 1) + " ".repeat(lines.at(-1)!.length);
}

export const unquote = (text: string): string => (/^['"`]/.test(text) ? text.slice(1, -1).replaceAll(text[0]!.repeat(2), text[0]!) : text);

export const quoteName = (name: string): string => `\`${name.replaceAll("`", "``")}\``;
