using System.Collections.Concurrent;
using Avro.IO;

namespace ActorBroker.Schemas;

/// <summary>Rewrites payloads of one schema as payloads of another, by Avro's schema resolution. Thread-safe.</summary>
/// <remarks>
/// Apache.Avro's readers allocate whatever length a payload declares, and replace a renamed field with its default.
/// They can safely read the result, which is checked and needs no further resolution.
/// </remarks>
internal sealed class AvroResolver(AvroSchema writer, AvroSchema reader)
{
    /// <summary>Nulls and empty records take no bytes, so the size of a payload does not limit their number.</summary>
    private const int MaxEmptyItems = 1_000_000;

    private readonly ConcurrentDictionary<(AvroType, AvroType), RecordPlan> plans = [];
    private readonly ConcurrentDictionary<(AvroType, AvroType), int> branches = [];

    public ArraySegment<byte> Resolve(ReadOnlyMemory<byte> payload) => WorkBudget.Run("Avro value", budget =>
    {
        var bytes = payload.AsSegment();
        using var source = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
        using var target = new MemoryStream(bytes.Count);
        new Transcoder(this, bytes, source, target, budget).Copy(writer.Root, reader.Root, 0);
        return source.Position == source.Length
            ? new ArraySegment<byte>(target.GetBuffer(), 0, (int)target.Length)
            : throw new FormatException($"unexpected data after the value, at byte {source.Position}");
    });

    private static bool Matches(AvroType from, AvroType to) => from.Kind == to.Kind
        ? from.Size == to.Size && (from.FullName == to.FullName || from.Name == to.Name || to.Aliases.Contains(from.FullName))
        : (from.Kind, to.Kind) is (AvroKind.Int, AvroKind.Long)
            or (AvroKind.Int or AvroKind.Long or AvroKind.Float, AvroKind.Float or AvroKind.Double)
            or (AvroKind.String or AvroKind.Bytes, AvroKind.String or AvroKind.Bytes);

    private static FormatException Mismatch(AvroType from, AvroType to) => new($"{from} cannot be read as {to}");

    private static int FindBranch((AvroType From, AvroType To) pair) =>
        Array.FindIndex(pair.To.Children, branch => branch.FullName == pair.From.FullName) is >= 0 and var exact ? exact
        : Array.FindIndex(pair.To.Children, branch => Matches(pair.From, branch)) is >= 0 and var promoted ? promoted
        : throw Mismatch(pair.From, pair.To);

    private static RecordPlan CreatePlan((AvroType From, AvroType To) pair, WorkBudget budget)
    {
        var (from, to) = (pair.From.Fields, pair.To.Fields);
        var (targets, defaults) = (new int?[from.Count], new byte[]?[to.Count]);
        foreach (var (position, field) in to.Values.Index())
        {
            var candidates = field.Aliases.Where(alias => !to.ContainsKey(alias)).Prepend(field.Name).Select(from.IndexOf);
            if (candidates.FirstOrDefault(index => index >= 0 && targets[index] is null, -1) is >= 0 and var written)
            {
                targets[written] = position;
                continue;
            }

            var value = field.Default ?? throw new FormatException($"the field {pair.To.Name}.{field.Name} is missing and has no default");
            defaults[position] = AvroEncoder.Encode(field.Type, new JsonDatum(value), budget, isDefault: true);
        }

        return new RecordPlan(targets, defaults, from.Count == to.Count && targets.Index().All(static one => one.Item == one.Index));
    }

    /// <param name="Targets">The reader's position for each of the writer's fields; null if it is dropped.</param>
    /// <param name="Defaults">The encoded default for each of the reader's fields; null if it is written.</param>
    private sealed record RecordPlan(int?[] Targets, byte[]?[] Defaults, bool KeepsLayout);

    private sealed class Transcoder(
        AvroResolver owner, ArraySegment<byte> payload, MemoryStream source, MemoryStream target, WorkBudget budget)
    {
        private readonly BinaryDecoder input = new(source);
        private readonly BinaryEncoder output = new(target);
        private long itemsLeft = payload.Count + (long)MaxEmptyItems;

        public void Copy(AvroType from, AvroType to, int depth)
        {
            from = from.Kind == AvroKind.Union ? from.Children[ReadIndex(from.Children.Length)] : from;
            if (to.Kind == AvroKind.Union)
            {
                var index = owner.branches.GetOrAdd((from, to), FindBranch);
                output.WriteUnionIndex(index);
                to = to.Children[index];
            }

            switch (Matches(from, to) ? from.Kind : throw Mismatch(from, to))
            {
                case AvroKind.Record:
                    CopyRecord(from, to, depth + 1);
                    break;
                case AvroKind.Array or AvroKind.Map:
                    CopyBlocks(from.Element, to.Element, hasKeys: from.Kind == AvroKind.Map, depth + 1);
                    break;
                case AvroKind.Enum:
                    var symbol = from.Symbols.GetAt(ReadIndex(from.Symbols.Count)).Key;
                    output.WriteEnum(to.Symbols.TryGetValue(symbol, out var ordinal) ? ordinal
                        : to.Symbols[to.DefaultSymbol ?? throw new FormatException($"{to} has no symbol {symbol} and no default")]);
                    break;
                case AvroKind.Fixed:
                    CopyBytes(from.Size);
                    break;
                default:
                    CopyPrimitive(from.Kind, to.Kind);
                    break;
            }
        }

        private void CopyPrimitive(AvroKind from, AvroKind to)
        {
            switch (to)
            {
                case AvroKind.Boolean:
                    output.WriteBoolean(input.ReadBoolean());
                    break;
                case AvroKind.Int:
                    output.WriteInt(checked((int)input.ReadLong()));
                    break;
                case AvroKind.Long:
                    output.WriteLong(input.ReadLong());
                    break;
                case AvroKind.Float or AvroKind.Double when from == to:
                    CopyBytes(to == AvroKind.Float ? sizeof(float) : sizeof(double));
                    break;
                case AvroKind.Float:
                    output.WriteFloat(input.ReadLong());
                    break;
                case AvroKind.Double:
                    output.WriteDouble(from == AvroKind.Float ? input.ReadFloat() : (double)input.ReadLong());
                    break;
                case AvroKind.String or AvroKind.Bytes:
                    var length = input.ReadLong();
                    output.WriteLong(length);
                    CopyBytes(length);
                    break;
            }
        }

        private void CopyRecord(AvroType from, AvroType to, int depth)
        {
            budget.Check(depth, target.Length);
            var plan = owner.plans.GetOrAdd((from, to), CreatePlan, budget);
            var start = (int)target.Length;
            var parts = plan.KeepsLayout ? null : (byte[]?[])plan.Defaults.Clone();
            for (var i = 0; i < from.Fields.Count; i++)
            {
                var (written, into) = (from.Fields.GetAt(i).Value.Type, plan.Targets[i]);
                Copy(written, into is null ? written : to.Fields.GetAt(into.Value).Value.Type, depth);
                if (parts is not null)
                {
                    if (into is not null)
                    {
                        parts[into.Value] = target.GetBuffer()[start..(int)target.Length];
                    }

                    target.SetLength(start);
                }
            }

            foreach (var part in parts ?? [])
            {
                target.Write(part);
            }
        }

        private void CopyBlocks(AvroType from, AvroType to, bool hasKeys, int depth)
        {
            while (input.ReadArrayNext() is var count and not 0)
            {
                budget.Check(depth, target.Length);
                if (count < 0 || (itemsLeft -= count) < 0)
                {
                    throw new FormatException($"the block before byte {source.Position} declares too many items");
                }

                output.SetItemCount(count);
                for (; count > 0; count--)
                {
                    if (hasKeys)
                    {
                        CopyPrimitive(AvroKind.String, AvroKind.String);
                    }

                    Copy(from, to, depth);
                }
            }

            output.WriteArrayEnd();
        }

        private void CopyBytes(long length)
        {
            var start = (int)source.Position;
            if (length < 0 || length > payload.Count - start)
            {
                throw new FormatException($"expected {length} bytes at byte {start}, but {payload.Count - start} remain");
            }

            target.Write(payload.AsSpan(start, (int)length));
            source.Position += length;
        }

        private int ReadIndex(int count) => input.ReadLong() is var index && index >= 0 && index < count
            ? (int)index
            : throw new FormatException($"the union or enum index {index} before byte {source.Position} is out of range");
    }
}
