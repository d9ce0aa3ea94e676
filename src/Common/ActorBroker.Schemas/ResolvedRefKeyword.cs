using Json.Pointer;
using Json.Schema;

namespace ActorBroker.Schemas;

/// <summary>A reference whose target is known. The library's <c>$ref</c> mistakes recursion through array items for a cycle.</summary>
[SchemaKeyword(Name)]
[SchemaSpecVersion(SpecVersion.Draft202012)]
internal sealed class ResolvedRefKeyword(Func<JsonSchema> target) : IJsonSchemaKeyword
{
    private const string Name = "actorbroker.ref";

    public KeywordConstraint GetConstraint(
        SchemaConstraint schemaConstraint, ReadOnlySpan<KeywordConstraint> localConstraints, EvaluationContext context)
    {
        var child = target().GetConstraint(JsonPointer.Create(Name), schemaConstraint.BaseInstanceLocation, JsonPointer.Empty, context);
        return new KeywordConstraint(Name, Evaluate) { ChildDependencies = [child] };
    }

    private static void Evaluate(KeywordEvaluation evaluation, EvaluationContext context)
    {
        if (!evaluation.ChildEvaluations[0].Results.IsValid)
        {
            evaluation.Results.Fail();
        }
    }
}
