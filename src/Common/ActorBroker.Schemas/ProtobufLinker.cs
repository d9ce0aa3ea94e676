using Google.Protobuf.Reflection;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas;

/// <summary>
/// Resolves imports and type names. protobuf-net's resolver follows public imports without a cycle check and ignores
/// case, and Google's cannot continue past a missing import.
/// </summary>
internal sealed class ProtobufLinker(SchemaSource source, WorkBudget budget)
{
    private readonly ProtobufSymbols symbols = new();
    private readonly List<ProtobufType> unlinked = [];
    private readonly Dictionary<string, ProtoFile?> imported = [];
    private readonly Stack<string> importing = [];
    private readonly Dictionary<ProtoFile, ProtoFeatures> features = [];

    public (ProtoFile File, IReadOnlyList<ProtobufType> Messages, ProtobufSymbols Symbols) Link()
    {
        source.CheckSize();
        var root = Load("default", source.Text);
        var messages = Declare(root, root.Scope, root.Descriptor.MessageType, root.Descriptor.EnumType);
        foreach (var reference in source.Lenient ? source.References : [])
        {
            Import(reference.Name);
        }

        MarkVisible(root, root.Descriptor.Dependency);
        LinkFields(root);
        return (root, messages, symbols);
    }

    private ProtoFile Load(string name, string text)
    {
        var file = ProtoFileReader.Parse(name, text, source.Lenient, budget);
        if (file.UsesEditions && ProtoEditions.NameOf(file.Descriptor.Edition) is null)
        {
            Reject($"{name}: {ProtoEditions.Unsupported}");
        }
        else if (file.Descriptor.Syntax is not ("" or "proto2" or "proto3" or ProtoEditions.Syntax))
        {
            Reject($"{name}: only proto2, proto3 and editions are supported");
        }

        if (!source.Lenient)
        {
            ProtoStructure.Check(file, budget);
        }

        importing.Push(name);
        foreach (var path in file.Descriptor.Dependency)
        {
            Import(path);
        }

        // These define only custom options, which may stay undefined.
        foreach (var path in ProtoEditions.OptionImportsOf(file).Where(path => Find(path) is not null))
        {
            Import(path);
        }

        importing.Pop();
        return file;
    }

    private void Import(string path)
    {
        budget.Check(importing.Count);
        if (importing.Contains(path))
        {
            Reject($"the imports of '{path}' form a cycle");
        }
        else if (imported.TryAdd(path, null))
        {
            if (Find(path) is { } text)
            {
                var file = Load(path, text);
                imported[path] = file;
                Declare(file, file.Scope, file.Descriptor.MessageType, file.Descriptor.EnumType);
                LinkFields(file);
            }
            else
            {
                Reject($"the import '{path}' was not found; add a reference with that name");
            }
        }
    }

    private string? Find(string path) =>
        source.References.FirstOrDefault(reference => reference.Name == path)?.Text ?? ProtoBuiltIns.Find(path);

    private void MarkVisible(ProtoFile file, IEnumerable<string?> imports)
    {
        foreach (var path in symbols.VisibleFiles.Add(file) ? imports : [])
        {
            budget.Check();
            if (path is not null && imported.GetValueOrDefault(path) is { Descriptor: var descriptor } import)
            {
                MarkVisible(import, descriptor.PublicDependency.Select(index => descriptor.Dependency.ElementAtOrDefault(index)));
            }
        }
    }

    private List<ProtobufType> Declare(ProtoFile file, string scope, IList<DescriptorProto> nested, IList<EnumDescriptorProto> enums)
    {
        foreach (var descriptor in enums)
        {
            Add(new ProtobufType($"{scope}.{descriptor.Name}", file) { Enum = descriptor });
        }

        var declared = new List<ProtobufType>();
        foreach (var descriptor in nested)
        {
            var type = new ProtobufType($"{scope}.{descriptor.Name}", file) { Message = descriptor };
            Add(type);
            type.Messages.AddRange(Declare(file, type.FullName, descriptor.NestedType, descriptor.EnumType));
            declared.Add(type);
        }

        return declared.FindAll(type => !file.IsImplicitMapEntry(type.Message!));
    }

    private void Add(ProtobufType type)
    {
        budget.Check();
        if (symbols.Types.TryGetValue(type.FullName, out var earlier))
        {
            Reject($"the type {type.FullName} is defined twice, in '{earlier.File.Path}' and in '{type.File.Path}'");
        }

        symbols.Types[type.FullName] = type;
        unlinked.Add(type);
    }

    private void LinkFields(ProtoFile file)
    {
        AddExtensions(file, file.Scope, file.Descriptor.Extension);
        foreach (var type in unlinked.Where(type => type.File == file && type.Message is not null))
        {
            AddExtensions(file, type.FullName, type.Message!.Extension);
            foreach (var field in type.Message.Field)
            {
                AddField(type, LinkField(file, type.FullName, field));
            }

            if (type.IsMapEntry && !(type.Fields.ContainsKey(1) && type.Fields.ContainsKey(2)))
            {
                throw new FormatException($"the map entry {type.FullName} needs a key and a value");
            }
        }

        unlinked.RemoveAll(type => type.File == file);
    }

    private void AddExtensions(ProtoFile file, string scope, IList<FieldDescriptorProto> fields)
    {
        foreach (var field in fields)
        {
            var extendee = symbols.Qualify(field.Extendee, scope, budget);
            var extension = new ProtobufExtension($"{scope}.{field.Name}", extendee, LinkField(file, scope, field));
            symbols.Extensions[extension.FullName] = extension;
            symbols.ExtensionsByNumber[(extendee, field.Number)] = extension;
        }
    }

    private ProtobufField LinkField(ProtoFile file, string scope, FieldDescriptorProto descriptor)
    {
        budget.Check();
        ProtobufType? type = null;
        if (descriptor.TypeName.Length > 0 || descriptor.Type is FieldKind.Message or FieldKind.Group or FieldKind.Enum)
        {
            type = symbols.FindType(descriptor.TypeName, scope, budget);
            if (type is null)
            {
                Reject($"the type '{descriptor.TypeName}' of {scope}.{descriptor.Name} is not defined; define or import it");
            }

            descriptor.Type = type?.Enum is not null ? FieldKind.Enum
                : descriptor.Type == FieldKind.Group ? FieldKind.Group
                : FieldKind.Message;
        }

        if (!descriptor.HasJsonName)
        {
            descriptor.JsonName = ProtoLiterals.JsonName(descriptor.Name);
        }

        if (!file.UsesEditions)
        {
            return new(descriptor, type, file.IsProto3);
        }

        features.TryAdd(file, new(file, symbols, budget));
        return features[file].Resolve(descriptor, scope, type);
    }

    private void AddField(ProtobufType owner, ProtobufField field)
    {
        if (field.Number is < 1 or > ProtobufField.MaxNumber || !Enum.IsDefined(field.Kind) || !owner.Fields.TryAdd(field.Number, field))
        {
            Reject($"the field {owner.FullName}.{field.Name} needs a type and a unique number from 1 to {ProtobufField.MaxNumber}");
        }

        owner.FieldsByName.TryAdd(field.Name, field);
        owner.FieldsByName[field.Descriptor.JsonName] = field;
        if (field.Descriptor.Label == FieldDescriptorProto.Types.Label.Required)
        {
            owner.RequiredFields.Add(field);
        }
    }

    private void Reject(string message)
    {
        if (!source.Lenient)
        {
            throw new FormatException(message);
        }
    }
}
