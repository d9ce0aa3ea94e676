using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas;

/// <summary>Builds the descriptor that clients load, with fully qualified type names and encoded options.</summary>
internal static class ProtoDescriptorWriter
{
    public static FileDescriptorProto Build(ProtoFile file, ProtobufSymbols symbols, WorkBudget budget)
    {
        var options = new ProtoOptionResolver(file, symbols, budget);
        var result = file.Descriptor.Clone();
        result.SourceCodeInfo = null;
        if (!file.IsProto3 && !file.UsesEditions)
        {
            result.ClearSyntax();
        }

        foreach (var (original, copy) in file.Elements(budget).Zip(new ProtoFile(file.Path, result).Elements(budget)))
        {
            string Qualify(string name) => symbols.Qualify(name, original.Scope, budget);
            copy.Options = options.Binary(original);
            if (copy.Node is FieldDescriptorProto { TypeName.Length: > 0 } field)
            {
                field.TypeName = Qualify(field.TypeName);
            }

            if (copy.Node is FieldDescriptorProto { Extendee.Length: > 0 } extension)
            {
                extension.Extendee = Qualify(extension.Extendee);
            }

            if (copy.Node is DescriptorProto { Options.MessageSetWireFormat: true } messageSet
                && messageSet.ExtensionRange.FirstOrDefault(static range => range.End > ProtobufField.MaxNumber) is { } openRange)
            {
                openRange.End = int.MaxValue;
            }

            if (copy.Node is MethodDescriptorProto method)
            {
                (method.InputType, method.OutputType) = (Qualify(method.InputType), Qualify(method.OutputType));
            }
        }

        return result;
    }
}
