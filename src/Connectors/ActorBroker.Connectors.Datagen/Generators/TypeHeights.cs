using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>Finds how deeply the flattest value of each type is nested. A generator that follows the lowest heights terminates.</summary>
internal sealed class TypeHeights
{
    private const int Endless = 2 * ConnectAvroReader.MaxDepth;

    private readonly Dictionary<AvroType, int> heights = [];

    /// <exception cref="FormatException">A type has no finite value.</exception>
    public TypeHeights(AvroType root)
    {
        List<(AvroType Type, AvroType[] Parts)> types = [];
        Collect(root, root.Name);

        // Heights only fall, and each round settles those of one more level.
        for (var hasChanged = true; hasChanged;)
        {
            hasChanged = false;
            foreach (var (type, parts) in types)
            {
                var height = type.Kind == AvroKind.Union ? parts.Min(Of) : parts is [] ? 0 : parts.Max(Of) + 1;
                if (height < heights[type])
                {
                    (heights[type], hasChanged) = (height, true);
                }
            }
        }

        if (types.Find(one => Of(one.Type) == Endless && one.Type.Kind == AvroKind.Record).Type is { } endless)
        {
            throw new FormatException($"no finite value fits the {endless}. Make its recursive field optional, or allow the length 0");
        }

        void Collect(AvroType type, string path)
        {
            if (type is { Kind: AvroKind.Union, Children: [] })
            {
                throw new FormatException($"the union {path} has no branches");
            }

            if (heights.TryAdd(type, Endless))
            {
                var hints = GenerationHints.Of(type.Property(GenerationHints.Property), path);
                (AvroType Type, string Path)[] parts = hints.Has("options") ? [] :
                [
                    .. type.Children.Select(child => (child, path)),
                    .. type.Fields.Values.Select(field => (field.Type, $"{path}.{field.Name}")),
                ];
                Array.ForEach(parts, part => Collect(part.Type, part.Path));
                var canBeEmpty = type.Kind is AvroKind.Array or AvroKind.Map && hints.Length(GenerationState.MaxValues) is not { Min: > 0 };
                types.Add((type, canBeEmpty ? [] : [.. parts.Select(static part => part.Type)]));
            }
        }
    }

    public int Of(AvroType type) => heights[type];
}
