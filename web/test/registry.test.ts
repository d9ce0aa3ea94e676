import { expect, it } from "vitest";
import { address } from "../src/api/client";
import { registryPath, violationsOf } from "../src/api/registry";

it("addresses the registry outside the console's API", () =>
    expect(address(registryPath("subjects", "a/b.proto"))).toBe("/registry/subjects/a%2Fb.proto"));

it("converts violations to sentences and keeps other messages", () => expect(violationsOf([
    "{errorType:'TYPE_MISMATCH', description:'At path '/a': the type of 'a' changed', additionalInfo:'Use 'long'.'}",
    "{oldSchemaVersion: 2}", "{oldSchema: '\"int\"'}", "{validateFields: 'false', compatibility: 'BACKWARD'}", "Invalid schema",
])).toEqual(["At path '/a': the type of 'a' changed. Use 'long'.", "Compared with version 2.", "Invalid schema"]));
