using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>
/// Builds the generator for a schema with the hints of Confluent's avro-random-generator. The schema must have been mapped to a Connect
/// schema before, which bounds its size and depth. An invalid hint throws a <see cref="FormatException"/>.
/// </summary>
/// <param name="warn">Receives a message about each of the first hints that have no effect.</param>
internal sealed class GeneratorCompiler(DatagenFiles files, Action<string> warn)
{
    // A recursive value ends at these levels. Each level of a collection multiplies the size of the record.
    private const int MaxUnionRecursion = 4;
    private const int MaxCollectionRecursion = 2;
    private const int MaxWarnings = 20;
    private const int MaxCounters = 500;
    private const int MaxPatternCharacters = 100_000;
    private const int MaxOptionMiB = 32;

    private readonly Dictionary<AvroType, ValueGenerator?> compiled = [];
    private TypeHeights heights = null!;
    private int warnings;
    private int patternCharacters;
    private long optionBytes;

    public List<IterationCounter> Counters { get; } = [];

    public ValueGenerator CompileRoot(AvroType root)
    {
        heights = new(root);
        var generator = Compile(root, root.Name);
        return Counters.Count <= MaxCounters ? generator : throw new FormatException($"it has more than {MaxCounters} iteration hints");
    }

    private static bool HasHints(AvroField field) => field.Properties.Any(static property => property.Key == GenerationHints.Property);

    private ValueGenerator Compile(AvroType type, string path)
    {
        if (compiled.TryGetValue(type, out var known))
        {
            return known ?? Reenter;
        }

        compiled[type] = null;
        var hints = GenerationHints.Of(type.Property(GenerationHints.Property), path);
        var generator = CompileWith(type, hints);
        foreach (var name in hints.Unread)
        {
            Warn($"The hint {name} of {path} is ignored, because it does not apply to this {type.Keyword}.");
        }

        return compiled[type] = state =>
        {
            state.CountValue();
            generator(state);
        };

        void Reenter(GenerationState state)
        {
            state.Recursion++;
            compiled[type]!(state);
            state.Recursion--;
        }
    }

    private ValueGenerator CompileWith(AvroType type, GenerationHints hints)
    {
        if (hints.Has("options"))
        {
            var options = OptionLists.Read(type, hints, files);

            // Defaults can make an option much larger than its text.
            return (optionBytes += options.Sum(static option => (long)option.Length)) <= MaxOptionMiB << 20
                ? state => state.Output.WriteFixed(options[state.Random.Next(options.Count)])
                : throw new FormatException($"its options exceed {MaxOptionMiB} MiB in total");
        }

        if (hints.Has("iteration"))
        {
            Counters.Add(new(hints.Path));
            return IterationGenerators.Create(type, hints, Counters[^1]);
        }

        return type.Kind switch
        {
            AvroKind.Record => CompileRecord(type, hints.Path),
            AvroKind.Union => CompileUnion(type, hints.Path),
            AvroKind.Array or AvroKind.Map => CompileCollection(type, hints),
            AvroKind.String when (patternCharacters += hints.Text("regex")?.Length ?? 0) > MaxPatternCharacters =>
                throw new FormatException($"its regex hints exceed {MaxPatternCharacters} characters in total"),
            AvroKind.String => TextGenerators.Create(type, hints, Warn),
            _ => ScalarGenerators.Create(type, hints),
        };
    }

    private ValueGenerator CompileRecord(AvroType record, string path)
    {
        foreach (var field in record.Fields.Values.Where(HasHints))
        {
            Warn($"The hints of {path}.{field.Name} are ignored. Move {GenerationHints.Property} from the field into its type.");
        }

        ValueGenerator[] fields = [.. record.Fields.Values.Select(field => Compile(field.Type, $"{path}.{field.Name}"))];
        return state =>
        {
            foreach (var field in fields)
            {
                field(state);
            }
        };
    }

    private ValueGenerator CompileUnion(AvroType union, string path)
    {
        var branches = Array.ConvertAll(union.Children, branch =>
            Compile(branch, union.OptionalBranch() is null ? $"{path}.{branch.FullName}" : path));
        var flattest = Array.IndexOf(union.Children, union.Children.MinBy(heights.Of));
        return state =>
        {
            var index = state.Recursion >= MaxUnionRecursion || state.IsLarge ? flattest : state.Random.Next(branches.Length);
            state.Output.WriteUnionIndex(index);
            branches[index](state);
        };
    }

    private ValueGenerator CompileCollection(AvroType type, GenerationHints hints)
    {
        var length = hints.Length(GenerationState.MaxValues);
        var keys = type.Kind != AvroKind.Map ? null : CompileWith(
            new("string") { Kind = AvroKind.String, Keyword = "string" }, hints.Nested("keys") ?? GenerationHints.Of(null, hints.Path));
        var element = Compile(type.Element, hints.Path + "[]");
        return state =>
        {
            var count = state.Recursion >= MaxCollectionRecursion || state.IsLarge
                ? length?.Min ?? 0
                : (length ?? LengthRange.Default).Next(state.Random);
            state.Output.SetItemCount(count);
            for (var i = 0; i < count; i++)
            {
                keys?.Invoke(state);
                element(state);
            }

            state.Output.WriteArrayEnd();
        };
    }

    private void Warn(string message)
    {
        if (++warnings <= MaxWarnings)
        {
            warn(message);
        }
    }
}
