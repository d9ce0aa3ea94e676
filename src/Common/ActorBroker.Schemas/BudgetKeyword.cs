using System.Text.Json.Nodes;
using Json.Pointer;
using Json.Schema;

namespace ActorBroker.Schemas;

/// <summary>Added to every subschema, because JsonSchema.Net has no limits and cannot be cancelled.</summary>
/// <param name="assertions">The subschema's <see cref="JsonValueAssertions"/>, which need the budget.</param>
/// <param name="namePatterns">
/// The <c>patternProperties</c>. They are tried here first, because the library matches all names without a pause.
/// </param>
[SchemaKeyword(Name)]
[SchemaSpecVersion(SpecVersion.Draft202012)]
internal sealed class BudgetKeyword((string Keyword, JsonAssertion Check)[] assertions, JsonSchemaPattern[] namePatterns)
    : IJsonSchemaKeyword
{
    private const string Name = "actorbroker.budget";

    /// <summary>The library passes no caller state to keywords. Evaluation is synchronous.</summary>
    [ThreadStatic]
    private static WorkBudget? current;

    public static EvaluationResults Evaluate(JsonSchema schema, JsonNode? value, WorkBudget budget)
    {
        current = budget;
        return schema.Evaluate(value, new EvaluationOptions
        {
            EvaluateAs = SpecVersion.Draft202012,
            OutputFormat = OutputFormat.Hierarchical,
            ProcessCustomKeywords = true,
        });
    }

    /// <summary>Checks the budget of the evaluation running on this thread.</summary>
    private static void Check() => current!.Check();

    public KeywordConstraint GetConstraint(
        SchemaConstraint schemaConstraint, ReadOnlySpan<KeywordConstraint> localConstraints, EvaluationContext context)
    {
        Check();

        // The library builds the whole evaluation tree before it evaluates anything. Only instance locators run during
        // that phase, so the budget is checked in the locator of a child that applies to nothing.
        var probe = new JsonSchemaBuilder().Build()
            .GetConstraint(JsonPointer.Empty, schemaConstraint.BaseInstanceLocation, JsonPointer.Empty, context);
        probe.InstanceLocator = WhileBuilding;
        return new KeywordConstraint(Name, WhileEvaluating) { ChildDependencies = [probe] };
    }

    private JsonPointer[] WhileBuilding(KeywordEvaluation evaluation)
    {
        Check();
        foreach (var pattern in evaluation.LocalInstance is JsonObject ? namePatterns : [])
        {
            foreach (var (name, _) in evaluation.LocalInstance!.AsObject())
            {
                _ = pattern.IsMatch(name);
                Check();
            }
        }

        return [];
    }

    private void WhileEvaluating(KeywordEvaluation evaluation, EvaluationContext context)
    {
        Check();
        foreach (var (keyword, check) in assertions)
        {
            if (check(evaluation.LocalInstance, current!) is { } violation)
            {
                evaluation.Results.Fail(keyword, violation);
            }
        }
    }
}
