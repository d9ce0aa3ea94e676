using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas;

/// <summary>A parsed file. Type names in the descriptor are as written, so they may be relative.</summary>
internal sealed class ProtoFile(string path, FileDescriptorProto descriptor)
{
    public string Path => path;

    public FileDescriptorProto Descriptor => descriptor;

    public bool IsProto3 => descriptor.Syntax == "proto3";

    public bool UsesEditions => descriptor.Syntax == ProtoEditions.Syntax;

    /// <summary>The prefix of the full names in this file: a dot and the package, or empty.</summary>
    public string Scope { get; } = descriptor.Package.Length == 0 ? "" : "." + descriptor.Package;

    /// <summary>The options of each declaration, in source order. Null if the file was given as a descriptor.</summary>
    public Dictionary<IMessage, List<ProtoOption>>? WrittenOptions { get; init; }

    /// <summary>Whether a message only exists because the text has a <c>map</c> field.</summary>
    public bool IsImplicitMapEntry(DescriptorProto message) =>
        message.Options?.MapEntry == true && WrittenOptions?.ContainsKey(message) == false;

    /// <summary>Lists the file and all its declarations, parents first.</summary>
    public IEnumerable<ProtoElement> Elements(WorkBudget budget)
    {
        var pending = new Queue<(ProtoElement Element, int Depth)>([(new(descriptor, Scope), 0)]);
        while (pending.TryDequeue(out var next))
        {
            budget.Check(next.Element.Node is DescriptorProto ? next.Depth : 0);
            yield return next.Element;
            string? scope = null;
            foreach (var child in Children(next.Element.Node))
            {
                pending.Enqueue((new(child, scope ??= next.Element.FullName), next.Depth + 1));
            }
        }
    }

    private static IMessage[] Children(IMessage node) => node switch
    {
        FileDescriptorProto file => [.. file.MessageType, .. file.EnumType, .. file.Extension, .. file.Service],
        DescriptorProto type =>
            [.. type.NestedType, .. type.EnumType, .. type.Field, .. type.OneofDecl, .. type.Extension, .. type.ExtensionRange],
        EnumDescriptorProto type => [.. type.Value],
        ServiceDescriptorProto service => [.. service.Method],
        _ => [],
    };
}

/// <summary>A part of a descriptor that can have options.</summary>
/// <param name="Scope">The full name of the enclosing declaration or package.</param>
internal sealed record ProtoElement(IMessage Node, string Scope)
{
    /// <summary>Null for a file and for an extension range.</summary>
    public string? Name => Node switch
    {
        FieldDescriptorProto node => node.Name,
        DescriptorProto node => node.Name,
        OneofDescriptorProto node => node.Name,
        EnumDescriptorProto node => node.Name,
        EnumValueDescriptorProto node => node.Name,
        ServiceDescriptorProto node => node.Name,
        MethodDescriptorProto node => node.Name,
        _ => null,
    };

    public string FullName => Name is { } name ? $"{Scope}.{name}" : Scope;

    public MessageDescriptor OptionsType => OptionsField.MessageType;

    public IMessage? Options
    {
        get => (IMessage?)OptionsField.Accessor.GetValue(Node);
        set => OptionsField.Accessor.SetValue(Node, value);
    }

    private FieldDescriptor OptionsField => Node.Descriptor.Fields.InDeclarationOrder().First(static one => one.Name == "options");

    public static IList<UninterpretedOption> Uninterpreted(IMessage options) =>
        (IList<UninterpretedOption>)options.Descriptor.Fields[FieldOptions.UninterpretedOptionFieldNumber].Accessor.GetValue(options);

    public FormatException Error(string message) => new(Node is FileDescriptorProto ? message : $"{FullName.TrimStart('.')}: {message}");
}
