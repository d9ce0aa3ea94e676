using System.Collections.ObjectModel;

namespace ActorBroker.Schemas;

/// <summary>The keywords of a subschema that apply to values of one type.</summary>
internal sealed class JsonTypeKeywords
{
    public static readonly JsonTypeKeywords None = new();

    /// <summary>Keywords such as <c>maxLength</c> and <c>exclusiveMinimum</c>.</summary>
    public IReadOnlyDictionary<string, ExactNumber> Bounds { get; init; } = Empty<ExactNumber>();

    public ExactNumber? MultipleOf { get; init; }

    public string? Pattern { get; init; }

    public bool UniqueItems { get; init; }

    public JsonShape[] Tuple { get; init; } = [];

    public JsonShape? Contains { get; init; }

    /// <summary>The schema of the properties or items that no other keyword covers.</summary>
    public JsonShape Rest { get => field ?? JsonShape.Any; init; }

    public string? RestKeyword { get; init; }

    /// <summary>The whole subschema, if <see cref="Rest"/> is an <c>unevaluated</c> keyword, which sees into its branches.</summary>
    public JsonShape? EvaluatedBy { get; init; }

    public IReadOnlyDictionary<string, JsonShape> Properties { get; init; } = Empty<JsonShape>();

    public IReadOnlyDictionary<string, (JsonSchemaPattern Names, JsonShape Shape)> PatternProperties { get; init; } =
        Empty<(JsonSchemaPattern, JsonShape)>();

    public JsonShape? PropertyNames { get; init; }

    public IReadOnlySet<string> Required { get; init; } = ReadOnlySet<string>.Empty;

    public IReadOnlyDictionary<string, string[]> DependentRequired { get; init; } = Empty<string[]>();

    public IReadOnlyDictionary<string, JsonShape> DependentSchemas { get; init; } = Empty<JsonShape>();

    /// <summary>Returns the keywords of every branch whose properties or items count as evaluated.</summary>
    public IEnumerable<JsonTypeKeywords> Evaluated(JsonShapeKind kind, WorkBudget budget)
    {
        var seen = new HashSet<JsonShape>();
        var pending = new Queue<JsonShape>(EvaluatedBy?.Branches ?? []);
        while (pending.TryDequeue(out var shape))
        {
            if (shape.Kind == kind && shape.Keywords != this)
            {
                yield return shape.Keywords;
            }

            foreach (var branch in budget.Each(shape.Kind == JsonShapeKind.Not ? [] : shape.InPlace).Where(seen.Add))
            {
                pending.Enqueue(branch);
            }
        }
    }

    private static ReadOnlyDictionary<string, T> Empty<T>() => ReadOnlyDictionary<string, T>.Empty;
}
