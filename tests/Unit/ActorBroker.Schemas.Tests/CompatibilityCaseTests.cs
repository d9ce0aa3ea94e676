using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ActorBroker.Schemas.Tests;

/// <summary>Runs the case files in the folder that <c>REGISTRY_CASES</c> names, or else those in this project's Cases folder.</summary>
public sealed class CompatibilityCaseTests
{
    /// <summary>A case's <c>changes</c> may also list compatible differences, which are not violations.</summary>
    private static readonly Regex CompatibleChange = new(
        """
        ^( (ID|TITLE|DESCRIPTION|DEFAULT)_CHANGED | (SUM_|COMBINED_)?TYPE_EXTENDED | (PRODUCT|NOT)_TYPE_NARROWED
        | (EXCLUSIVE_)?(MAX\w+_(INCREASED|REMOVED) | MIN\w+_(DECREASED|REMOVED)) | MULTIPLE_OF_(REMOVED|REDUCED)
        | (SCHEMA|PATTERN|UNIQUE_ITEMS|REQUIRED_ATTRIBUTE)_REMOVED | ENUM_ARRAY_EXTENDED | DEPENDENCY_\w+_(REMOVED|NARROWED)
        | (ADDITIONAL|UNEVALUATED)_\w+_(ADDED|EXTENDED) | \w+_(IS_COVERED|REMOVED_FROM_OPEN|WITH_FALSE|WITH_EMPTY|ADDED_TO_CLOSED)_\w+
        | (OPTIONAL_PROPERTY|\w+_WITH_DEFAULT)_ADDED(_TO_UNOPEN_\w+)?
        | (FIELD|ONEOF|ENUM|ENUM_CONST)_(ADDED|REMOVED) | MESSAGE_(ADDED|MOVED) | ONEOF_FIELD_(ADDED|MOVED_TO_TOP_LEVEL)
        | (FIELD_NAME|ENUM_CONST|FIELD_STRING_OR_BYTES_LABEL)_CHANGED )\s
        """,
        RegexOptions.IgnorePatternWhitespace);

    private static string Folder => Environment.GetEnvironmentVariable("REGISTRY_CASES") is { Length: > 0 } named
        ? named
        : Path.Combine(AppContext.BaseDirectory, "Cases");

    [Theory]
    [InlineData("avro")]
    [InlineData("json")]
    [InlineData("protobuf")]
    public void Every_case_has_the_expected_violations(string prefix)
    {
        Assert.True(Directory.Exists(Folder), $"{Path.GetFullPath(Folder)} does not exist. Set REGISTRY_CASES to an absolute path.");
        var format = Enum.Parse<SchemaFormat>(prefix, ignoreCase: true);
        var results = Directory.GetFiles(Folder, prefix + "*.json")
            .SelectMany(file => JsonNode.Parse(File.ReadAllText(file))!.AsArray().Select((test, index) =>
                (Name: $"{Path.GetFileName(file)}[{index}] {test!["description"]}", Error: Record.Exception(() => Run(format, test)))))
            .ToList();
        var failures = results.Where(static one => one.Error is not null)
            .Select(static one => $"{one.Name}: {one.Error!.Message}").ToList();

        Assert.NotEmpty(results);
        Assert.True(failures.Count == 0, $"{failures.Count} of {results.Count} cases failed:\n{string.Join('\n', failures)}");
    }

    private static void Run(SchemaFormat format, JsonNode test)
    {
        var writer = Register(format, test["writer"] ?? test["original_schema"]!, test["original_dependencies"]);
        var reader = Register(format, test["reader"] ?? test["update_schema"]!, test["update_dependencies"]);
        var expected = (test["errors"] ?? test["changes"]!).AsArray().GetValues<string>()
            .Where(static one => !CompatibleChange.IsMatch(one));

        var violations = reader.CheckCanRead(writer, lenient: false);

        var actual = violations.Select(violation => format == SchemaFormat.Avro ? violation.Type : $"{violation.Type} {violation.Path}");
        Assert.Equal(expected.Order(), actual.Order());
        Assert.Equal((bool)test["compatible"]!, violations.Count == 0);
        Assert.Equal((bool)(test["compatible_lenient"] ?? test["compatible"]!), reader.CheckCanRead(writer, lenient: true).Count == 0);
        Assert.DoesNotContain(violations, static violation => violation is { Path: "" } or { Description: "" } or { Remedy: "" });
    }

    /// <summary>Returns the schema as a registry would read it back, and checks that storing it changes nothing.</summary>
    private static ParsedSchema Register(SchemaFormat format, JsonNode text, JsonNode? dependencies)
    {
        var references = dependencies?.AsArray().Select(static one => new ReferencedSchema($"{one!["name"]}", $"{one["dependency"]}"));
        var source = new SchemaSource(format == SchemaFormat.Protobuf ? (string)text! : text.ToJsonString())
        {
            References = [.. references ?? []],
        };
        var submitted = ParsedSchema.Parse(format, source);
        submitted.ValidateStrictly();
        var stored = ParsedSchema.Parse(format, source with { Text = submitted.Canonicalize(normalize: false) });
        var normalized = ParsedSchema.Parse(format, source with { Text = submitted.Canonicalize(normalize: true) });

        Assert.Equal(stored.Source.Text, stored.Canonicalize(normalize: false));
        Assert.Empty(normalized.CheckCanRead(submitted, lenient: false));
        return stored;
    }
}
