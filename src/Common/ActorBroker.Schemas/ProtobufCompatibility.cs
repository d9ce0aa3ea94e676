using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace ActorBroker.Schemas;

/// <summary>
/// Compares two schemas, matching messages by their names within the package and fields by number. Each pair of messages
/// is compared once, from a queue, so recursive types and long chains of types need no stack.
/// </summary>
internal sealed class ProtobufCompatibility(ProtobufSchema reader, ProtobufSchema writer, WorkBudget budget)
{
    private readonly List<SchemaViolation> violations = [];
    private readonly Dictionary<(ProtobufType, ProtobufType), MessagePair> pairs = [];
    private readonly Queue<MessagePair> pending = [];
    private readonly Queue<MessagePair> incompatible = [];

    public IReadOnlyList<SchemaViolation> Check()
    {
        if (reader.File.Scope != writer.File.Scope)
        {
            Report(null, "PACKAGE_CHANGED", "#/",
                Differs("The package", $"'{reader.Descriptor.Package}'", $"'{writer.Descriptor.Package}'"),
                "Keep the package name, or use a new subject.");
        }

        MatchMessages(null, reader.Messages, writer.Messages);
        while (violations.Count < SchemaViolation.MaxReported && pending.TryDequeue(out var pair))
        {
            CompareFields(pair);
            CompareOneofs(pair);
            MatchMessages(pair, pair.Reader.Messages, pair.Writer.Messages);
        }

        while (incompatible.TryDequeue(out var pair))
        {
            MarkIncompatible(pair.Parent);
            foreach (var (owner, field) in pair.Uses)
            {
                Report(owner, "FIELD_NAMED_TYPE_CHANGED", PathOf(owner.Reader, field),
                    $"The field '{field.Name}' uses the imported message {pair.Reader.LocalName}, which changed incompatibly.",
                    $"Refer to a compatible version of {pair.Reader.LocalName}, or give the field a new number.");
            }
        }

        return violations;
    }

    private static string Differs(string subject, string inReader, string inWriter) =>
        $"{subject} is {inReader} in the reader schema, but {inWriter} in the writer schema.";

    private static string PathOf(ProtobufType type) => "#/" + type.LocalName.Replace('.', '/');

    private static string PathOf(ProtobufType type, ProtobufField field) =>
        OneofOf(type, field) is { } oneof ? $"{PathOf(type)}/{oneof}/{field.Number}" : $"{PathOf(type)}/{field.Number}";

    private static string? OneofOf(ProtobufType type, ProtobufField field) =>
        ProtobufField.OneofIndexOf(field.Descriptor) is { } index ? type.Message!.OneofDecl[index].Name : null;

    private static IEnumerable<IGrouping<string?, ProtobufField>> Oneofs(ProtobufType type) =>
        type.Fields.Values.GroupBy(field => OneofOf(type, field)).Where(static oneof => oneof.Key is not null);

    private static string Names(IEnumerable<ProtobufField> fields) =>
        string.Join(" and ", fields.Take(2).Select(static one => $"'{one.Name}'"));

    private static string CategoryOf(ProtobufField field) =>
        field.IsMap ? "a map" : field.Kind switch { FieldKind.Message => "a message", FieldKind.Group => "a group", _ => "a scalar" };

    /// <summary>Names the scalar types that are interchangeable with the given one.</summary>
    private static string ScalarGroup(FieldKind kind) => kind switch
    {
        FieldKind.Sint32 or FieldKind.Sint64 => "sint32 or sint64",
        FieldKind.String or FieldKind.Bytes => "string or bytes",
        FieldKind.Fixed32 or FieldKind.Sfixed32 => "fixed32 or sfixed32",
        FieldKind.Fixed64 or FieldKind.Sfixed64 => "fixed64 or sfixed64",
        FieldKind.Float or FieldKind.Double => ProtoLiterals.Keyword(kind),
        _ => "int32, int64, uint32, uint64, bool or an enum",
    };

    private static Label? NumericLabel(ProtobufField field) => field.Kind is FieldKind.String or FieldKind.Bytes or FieldKind.Message
        or FieldKind.Group ? null : ProtobufField.WrittenLabelOf(field.Descriptor, field.IsProto3);

    private void MatchMessages(MessagePair? parent, IReadOnlyList<ProtobufType> readable, IReadOnlyList<ProtobufType> written)
    {
        var byName = readable.ToDictionary(static type => type.Message!.Name);
        foreach (var type in written.Where(static type => !type.IsMapEntry))
        {
            if (byName.TryGetValue(type.Message!.Name, out var match))
            {
                Pair(match, type).Parent = parent;
            }
            else
            {
                Report(parent, "MESSAGE_REMOVED", PathOf(type), $"The message {type.LocalName} is missing from the reader schema.",
                    "Declare the message in both schemas, even if no field uses it.");
            }
        }
    }

    private MessagePair Pair(ProtobufType readable, ProtobufType written)
    {
        budget.Check();
        if (!pairs.TryGetValue((readable, written), out var pair))
        {
            pending.Enqueue(pairs[(readable, written)] = pair = new(readable, written));
        }

        return pair;
    }

    private void CompareFields(MessagePair pair)
    {
        foreach (var field in pair.Reader.Fields.Values)
        {
            if (pair.Writer.Fields.TryGetValue(field.Number, out var written))
            {
                CompareTypes(pair, field, "The field", field, written, depth: 0);
                if (NumericLabel(field) is { } label && NumericLabel(written) is { } writtenLabel && label != writtenLabel)
                {
                    Report(pair, "FIELD_NUMERIC_LABEL_CHANGED", PathOf(pair.Reader, field),
                        Differs($"The numeric field '{field.Name}'", ProtoLiterals.Keyword(label), ProtoLiterals.Keyword(writtenLabel)),
                        "Keep the label, or give the field a new number.");
                }
            }
            else if (field.Descriptor.Label == Label.Required)
            {
                ReportRequired(pair, "REQUIRED_FIELD_ADDED", field, "writer");
            }
        }

        foreach (var field in pair.Writer.RequiredFields.Where(field => !pair.Reader.Fields.ContainsKey(field.Number)))
        {
            ReportRequired(pair, "REQUIRED_FIELD_REMOVED", field, "reader");
        }
    }

    private void ReportRequired(MessagePair pair, string type, ProtobufField field, string missingFrom) =>
        Report(pair, type, $"{PathOf(pair.Reader)}/{field.Number}",
            $"The required field '{field.Name}' is missing from the {missingFrom} schema.",
            "Keep existing required fields, and declare new fields as optional.");

    /// <summary>Compares the types of a field, or of the key or value of a map field.</summary>
    private void CompareTypes(MessagePair pair, ProtobufField field, string part, ProtobufField readable, ProtobufField written, int depth)
    {
        void Mismatch(string type, string inReader, string inWriter, string remedy) => Report(pair, type, PathOf(pair.Reader, field),
            Differs($"{part} '{field.Name}'", inReader, inWriter), $"{remedy}, or give the field a new number.");

        budget.Check(depth);
        if (CategoryOf(readable) != CategoryOf(written))
        {
            Mismatch("FIELD_KIND_CHANGED", CategoryOf(readable), CategoryOf(written), "Keep the type");
        }
        else if (readable.IsMap)
        {
            CompareTypes(pair, field, "The key of", readable.Type!.Fields[1], written.Type!.Fields[1], depth + 1);
            CompareTypes(pair, field, "The value of", readable.Type.Fields[2], written.Type.Fields[2], depth + 1);
        }
        else if (readable.Type?.Message is null)
        {
            if (ScalarGroup(readable.Kind) != ScalarGroup(written.Kind))
            {
                Mismatch("FIELD_SCALAR_KIND_CHANGED", readable.TypeName, written.TypeName,
                    $"Use types with the same encoding (the writer schema's is that of {ScalarGroup(written.Kind)})");
            }
        }
        else if (readable.Type.LocalName != written.Type!.LocalName)
        {
            Mismatch("FIELD_NAMED_TYPE_CHANGED", readable.TypeName, written.TypeName, "Keep the message type");
        }
        else if (readable.Type.File != reader.File || written.Type.File != writer.File)
        {
            Pair(readable.Type, written.Type).Uses.Add((pair, field));
        }
    }

    private void CompareOneofs(MessagePair pair)
    {
        bool IsReadable(ProtobufField field) => pair.Reader.Fields.ContainsKey(field.Number);
        foreach (var oneof in Oneofs(pair.Writer).Where(oneof => oneof.Any(IsReadable)))
        {
            foreach (var field in oneof.Where(field => !IsReadable(field)))
            {
                Report(pair, "ONEOF_FIELD_REMOVED", PathOf(pair.Writer, field),
                    $"The field '{field.Name}' of the oneof '{oneof.Key}' is missing from the reader schema.",
                    "Keep the oneof's fields the same: deprecate a field instead of removing it, and add new fields outside the oneof.");
            }
        }

        foreach (var oneof in Oneofs(pair.Reader))
        {
            void ReportMove(string type, IEnumerable<ProtobufField> fields) => Report(pair, type, $"{PathOf(pair.Reader)}/{oneof.Key}",
                $"The fields {Names(fields)} share the oneof '{oneof.Key}' in the reader schema, but the writer schema can set both.",
                "Leave the existing fields where they are, or give the moved fields new numbers.");

            budget.Check();
            var byOrigin = oneof.Where(field => pair.Writer.Fields.ContainsKey(field.Number))
                .ToLookup(field => OneofOf(pair.Writer, pair.Writer.Fields[field.Number]));
            if (byOrigin[null].Count() > 1)
            {
                ReportMove("MULTIPLE_FIELDS_MOVED_TO_ONEOF", byOrigin[null]);
            }

            if (byOrigin.Count > 1)
            {
                ReportMove("FIELD_MOVED_TO_EXISTING_ONEOF", byOrigin.Select(static origin => origin.First()));
            }
        }
    }

    private void Report(MessagePair? pair, string type, string path, string description, string remedy)
    {
        budget.Check();
        MarkIncompatible(pair);
        if (violations.Count < SchemaViolation.MaxReported)
        {
            violations.Add(new(type, path, description, remedy));
        }
    }

    private void MarkIncompatible(MessagePair? pair)
    {
        if (pair is { IsIncompatible: false })
        {
            pair.IsIncompatible = true;
            incompatible.Enqueue(pair);
        }
    }

    private sealed class MessagePair(ProtobufType reader, ProtobufType writer)
    {
        public ProtobufType Reader => reader;

        public ProtobufType Writer => writer;

        public MessagePair? Parent { get; set; }

        public bool IsIncompatible { get; set; }

        /// <summary>For an imported message, the fields of that type.</summary>
        public List<(MessagePair Owner, ProtobufField Field)> Uses { get; } = [];
    }
}
