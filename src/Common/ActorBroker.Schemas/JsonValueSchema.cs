using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Json.Schema;

namespace ActorBroker.Schemas;

/// <summary>A JSON Schema of draft 4 to 2020-12. Without <c>$schema</c> it is draft 7, as in Confluent's registry.</summary>
internal sealed class JsonValueSchema : ParsedSchema
{
    private const string Subject = "JSON value";

    /// <summary>An array or object is expanded into nodes in one step, during which the budget cannot be checked.</summary>
    private const int MaxTokens = 250_000;

    private readonly JsonSchema compiled;

    private JsonValueSchema(SchemaSource source, WorkBudget budget)
        : base(source)
    {
        Documents = new JsonSchemaDocuments(source, budget);
        compiled = new JsonSchemaCompiler(Documents, budget).Compile();

        // The library builds its constraints on first use. Do that before the schema is shared between threads.
        BudgetKeyword.Evaluate(compiled, null, budget);
    }

    public override SchemaFormat Format => SchemaFormat.Json;

    public JsonSchemaDocuments Documents { get; }

    public static JsonValueSchema Parse(SchemaSource source) =>
        WorkBudget.Run("JSON Schema", budget => new JsonValueSchema(source, budget));

    public override ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null) =>
        WorkBudget.Run(Subject, budget =>
        {
            if (!Utf8.IsValid(payload.Span))
            {
                throw new FormatException("it is not valid UTF-8");
            }

            budget.Check(outputBytes: payload.Length);
            CheckTokenCount(payload.Span);
            var value = JsonNode.Parse(payload.Span, documentOptions: new() { AllowDuplicateProperties = false });
            var results = BudgetKeyword.Evaluate(compiled, value, budget);
            return results.IsValid ? payload : throw new FormatException(string.Join("; ", Violations(results).Take(5)));
        });

    public override byte[] Encode(JsonElement value, int[]? messageIndexes = null) =>
        Decode(JsonSink.Complete(Subject, output => value.WriteTo(output.Json))).ToArray();

    private static void CheckTokenCount(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        for (var count = 1; reader.Read(); count++)
        {
            if (count > MaxTokens)
            {
                throw new FormatException($"it has more than {MaxTokens} tokens");
            }
        }
    }

    private static IEnumerable<string> Violations(EvaluationResults results) => (results.Errors?.Values ?? [])
        .Select(error => $"#{results.InstanceLocation}: {error}")
        .Concat(results.Details.Where(static detail => !detail.IsValid).SelectMany(Violations))
        .DefaultIfEmpty($"#{results.InstanceLocation}: the schema does not allow this value");
}
