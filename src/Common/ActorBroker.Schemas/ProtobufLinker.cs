using Google.Protobuf.Reflection;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas;

/// <summary>
/// Resolves imports and type names. protobuf-net's resolver follows public imports without a cycle check and ignores
/// case, and Google's cannot continue past a missing import.
/// </summary>
internal sealed class ProtobufLinker(SchemaSource source, WorkBudget budget)
{
    private const int MaxFieldNumber = (1 << 29) - 1;

    private readonly Dictionary<string, ProtobufType> types = [];
    private readonly List<(ProtobufType Type, DescriptorProto Descriptor, bool IsProto3)> messages = [];
    private readonly HashSet<string> imported = [];
    private readonly Stack<string> importing = [];

    public (FileDescriptorProto File, IReadOnlyList<ProtobufType> Messages) Link()
    {
        source.CheckSize();
        var root = Load("default", source.Text);
        foreach (var reference in source.Lenient ? source.References : [])
        {
            Import(reference.Name);
        }

        foreach (var (type, descriptor, isProto3) in messages)
        {
            foreach (var field in descriptor.Field)
            {
                AddField(type, field, isProto3);
            }

            if (type.IsMapEntry && !(type.Fields.ContainsKey(1) && type.Fields.ContainsKey(2)))
            {
                throw new FormatException($"the map entry {type.FullName} needs a key and a value");
            }
        }

        return root;
    }

    private (FileDescriptorProto, List<ProtobufType>) Load(string name, string text)
    {
        var file = ProtoFileReader.Parse(name, text, source.Lenient, budget);
        if (file.Syntax is not ("" or "proto2" or "proto3"))
        {
            Reject($"{name}: only proto2 and proto3 are supported");
        }

        importing.Push(name);
        foreach (var path in file.Dependency)
        {
            Import(path);
        }

        importing.Pop();
        var scope = file.Package.Length == 0 ? "" : "." + file.Package;
        return (file, Declare(scope, file.MessageType, file.EnumType, file.Syntax == "proto3"));
    }

    private void Import(string path)
    {
        budget.Check(importing.Count);
        if (importing.Contains(path))
        {
            Reject($"the imports of '{path}' form a cycle");
        }
        else if (imported.Add(path))
        {
            if ((source.References.FirstOrDefault(reference => reference.Name == path)?.Text ?? ProtoFileReader.BuiltIn(path)) is { } text)
            {
                Load(path, text);
            }
            else
            {
                Reject($"the import '{path}' was not found; add a reference with that name");
            }
        }
    }

    private List<ProtobufType> Declare(string scope, IList<DescriptorProto> nested, IList<EnumDescriptorProto> enums, bool isProto3)
    {
        foreach (var descriptor in enums)
        {
            Add(new ProtobufType($"{scope}.{descriptor.Name}") { Enum = descriptor });
        }

        var declared = new List<ProtobufType>();
        foreach (var descriptor in nested)
        {
            var type = new ProtobufType($"{scope}.{descriptor.Name}") { IsMapEntry = descriptor.Options?.MapEntry == true };
            Add(type);
            messages.Add((type, descriptor, isProto3));
            type.Messages.AddRange(Declare(type.FullName, descriptor.NestedType, descriptor.EnumType, isProto3));
            declared.Add(type);
        }

        return declared.FindAll(static type => !type.IsMapEntry);
    }

    private void Add(ProtobufType type)
    {
        budget.Check();
        if (!types.TryAdd(type.FullName, type))
        {
            Reject($"the type {type.FullName} is defined twice");
        }
    }

    private void AddField(ProtobufType owner, FieldDescriptorProto descriptor, bool isProto3)
    {
        budget.Check();
        ProtobufType? type = null;
        if (descriptor.TypeName.Length > 0 || descriptor.Type is FieldKind.Message or FieldKind.Group or FieldKind.Enum)
        {
            type = Resolve(descriptor.TypeName, owner.FullName);
            descriptor.TypeName = type?.FullName ?? descriptor.TypeName;
            descriptor.Type = type?.Enum is not null ? FieldKind.Enum
                : descriptor.Type == FieldKind.Group ? FieldKind.Group
                : FieldKind.Message;
        }

        if (!descriptor.HasJsonName)
        {
            descriptor.JsonName = string.Concat(descriptor.Name.Split('_')
                .Select(static (word, index) => index == 0 || word.Length == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));
        }

        var field = new ProtobufField(descriptor, type, isProto3);
        if (field.Number is < 1 or > MaxFieldNumber || !Enum.IsDefined(field.Kind) || !owner.Fields.TryAdd(field.Number, field))
        {
            Reject($"the field {owner.FullName}.{field.Name} needs a type and a unique number from 1 to {MaxFieldNumber}");
        }

        owner.FieldsByName.TryAdd(field.Name, field);
        owner.FieldsByName[descriptor.JsonName] = field;
        if (descriptor.Label == FieldDescriptorProto.Types.Label.Required)
        {
            owner.RequiredFields.Add(field);
        }
    }

    /// <summary>Searches from the innermost scope outwards.</summary>
    private ProtobufType? Resolve(string name, string scope)
    {
        for (var end = scope.Length; end >= 0; end = scope.AsSpan(0, end).LastIndexOf('.'))
        {
            budget.Check();
            if (types.TryGetValue(name.StartsWith('.') ? name : $"{scope.AsSpan(0, end)}.{name}", out var type))
            {
                return type;
            }
        }

        Reject($"the type '{name}' used in {scope} is not defined; define or import it");
        return null;
    }

    private void Reject(string message)
    {
        if (!source.Lenient)
        {
            throw new FormatException(message);
        }
    }
}
