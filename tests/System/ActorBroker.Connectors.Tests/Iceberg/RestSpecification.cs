using System.Text.Json.Nodes;

namespace ActorBroker.Connectors.Tests.Iceberg;

/// <summary>What Iceberg's REST specification requires of the requests that the sink sends. It rejects any other member.</summary>
internal static class RestSpecification
{
    /// <summary>Each shape's members as name:shape. A question mark means optional, and brackets mean an array.</summary>
    private static readonly Dictionary<string, string> Shapes = new()
    {
        ["namespace"] = "namespace:[text properties?:map",

        // The specification makes stage-create optional, but some catalogs require it.
        ["table"] = "name:text location?:text schema:struct partition-spec?:spec stage-create:flag properties?:map",
        ["commit"] = "identifier?:identifier requirements:[type updates:[action",
        ["identifier"] = "namespace:[text name:text",
        ["spec"] = "spec-id?:number fields:[partition",
        ["partition"] = "field-id?:number source-id:number name:text transform:text",
        ["struct"] = "type:text fields:[field schema-id?:number identifier-field-ids?:[number",
        ["field"] = "id:number name:text type:any required:flag doc?:text",
        ["snapshot"] = "snapshot-id:number parent-snapshot-id?:number sequence-number?:number timestamp-ms:number manifest-list:text "
            + "summary:map schema-id?:number",
        ["assert-table-uuid"] = "type:text uuid:text",
        ["assert-ref-snapshot-id"] = "type:text ref:text snapshot-id:any",
        ["assert-current-schema-id"] = "type:text current-schema-id:number",
        ["assert-last-assigned-field-id"] = "type:text last-assigned-field-id:number",
        ["add-schema"] = "action:text schema:struct last-column-id?:number",
        ["set-current-schema"] = "action:text schema-id:number",
        ["add-snapshot"] = "action:text snapshot:snapshot",
        ["set-snapshot-ref"] = "action:text ref-name:text type:text snapshot-id:number",
        ["set-properties"] = "action:text updates:map",
        ["remove-snapshots"] = "action:text snapshot-ids:[number",
    };

    public static void Check(string shape, JsonNode? json)
    {
        switch (shape)
        {
            case "any": break;
            case "text": Assert.NotNull((string?)json); break;
            case "number": Assert.NotNull((long?)json); break;
            case "flag": Assert.NotNull((bool?)json); break;
            case "map": Assert.All(json!.AsObject(), static entry => Check("text", entry.Value)); break;
            case "type" or "action": Check((string)json![shape]!, json); break;
            case ['[', .. var item]: Assert.All(json!.AsArray(), one => Check(item, one)); break;
            default:
                var members = Shapes[shape].Split(' ').Select(static one => one.Split(':'))
                    .ToDictionary(static one => one[0], static one => one[1]);
                Assert.DoesNotContain(members.Keys, name => !name.EndsWith('?') && !json!.AsObject().ContainsKey(name));
                Assert.All(json!.AsObject(), one => Check(members.GetValueOrDefault(one.Key) ?? members[one.Key + "?"], one.Value));
                break;
        }
    }
}
