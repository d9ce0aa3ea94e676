using System.Text.Json;
using ActorBroker.Harness;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorBroker.Compatibility;

/// <summary>
/// Lists the JSON fields that each command can print. They are read from the source, because many fields appear only in
/// rare cluster states, which running the commands would miss.
/// </summary>
internal sealed class CommandJsonFields
{
    private const string ImplicitUsings = """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;
        """;

    private readonly CSharpCompilation compilation;
    private readonly ILookup<string, TypeDeclarationSyntax> types;

    public CommandJsonFields()
    {
        var folder = Path.Combine(Checkout.Root, "src", "ActorBroker");
        var trees = Directory.GetFiles(Path.Combine(folder, "Cli"), "*.cs", SearchOption.AllDirectories)
            .Concat(Directory.GetFiles(folder, "*.cs")).Select(File.ReadAllText).Append(ImplicitUsings)
            .Select(static text => CSharpSyntaxTree.ParseText(text)).ToList();
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(static path => Path.GetFileName(path) != "actorbroker.dll").Select(static path => MetadataReference.CreateFromFile(path));
        compilation = CSharpCompilation.Create("actorbroker", trees, references);
        types = trees.SelectMany(static tree => tree.GetRoot().DescendantNodes().OfType<TypeDeclarationSyntax>())
            .Where(static type => type.Parent is not TypeDeclarationSyntax).ToLookup(static type => type.Identifier.Text);
    }

    public IEnumerable<string> Read()
    {
        var commands = FindCommands();
        var fields = types.ToDictionary(static type => type.Key, type => type.SelectMany(PrintedFields).ToList());
        return commands.SelectMany(command => Reachable(command.Value, [.. commands.Values, nameof(Cli.CommandLine)])
            .SelectMany(type => fields[type]).Select(field => $"{command.Key} {field}"));
    }

    /// <summary>Returns the class of each command, from the arms <c>"topics" => TopicsCommand.Build(context)</c>.</summary>
    private Dictionary<string, string> FindCommands()
    {
        var commands = new Dictionary<string, string>();
        foreach (var arm in types[nameof(Cli.CommandLine)].Single().DescendantNodes().OfType<SwitchExpressionArmSyntax>())
        {
            // A namespace may precede the class.
            var type = arm.Expression.DescendantTokens().Select(static token => token.Text).FirstOrDefault(types.Contains);
            if (arm.Pattern.GetFirstToken().Value is string name && type is not null)
            {
                commands[name] = type;
            }
        }

        return commands;
    }

    private List<string> Reachable(string command, HashSet<string> visited)
    {
        List<string> found = [command];
        for (var i = 0; i < found.Count; i++)
        {
            found.AddRange(types[found[i]].SelectMany(static type => type.DescendantTokens())
                .Select(static token => token.Text).Where(name => types.Contains(name) && visited.Add(name)));
        }

        return found;
    }

    private IEnumerable<string> PrintedFields(TypeDeclarationSyntax type)
    {
        var model = compilation.GetSemanticModel(type.SyntaxTree);
        return type.DescendantNodes(static node => node is not AnonymousObjectCreationExpressionSyntax).SelectMany(node => node switch
        {
            // Commands use anonymous types only for JSON, and often pass them on as `object`.
            AnonymousObjectCreationExpressionSyntax => Fields(model.GetTypeInfo(node).Type, "", []),
            InvocationExpressionSyntax { ArgumentList.Arguments: [var value] } call
                when call.Expression.GetLastToken().Text is "Json" or "JsonLine" or "ToJson" && IsOf(call, nameof(CommandContext)) =>
                Fields(model.GetTypeInfo(value.Expression).Type, "", []),
            InvocationExpressionSyntax call when call.Expression.GetLastToken().Text == "Write" && IsOf(call, "EventLines") =>
                call.ArgumentList.DescendantNodes().OfType<TupleExpressionSyntax>()
                    .Select(static field => field.Arguments[0].GetFirstToken().ValueText),
            _ => [],
        });

        bool IsOf(InvocationExpressionSyntax call, string owner) => model.GetSymbolInfo(call).Symbol?.ContainingType.Name == owner;
    }

    private static IEnumerable<string> Fields(ITypeSymbol? type, string path, ITypeSymbol[] enclosing) => type switch
    {
        null => [],
        IArrayTypeSymbol array => Fields(array.ElementType, path, enclosing),
        _ when enclosing.Contains(type, SymbolEqualityComparer.Default) => [],
        _ when type.IsAnonymousType || type.ToDisplayString().StartsWith("ActorBroker.", StringComparison.Ordinal) =>
            from property in type.GetMembers().OfType<IPropertySymbol>()
            where property is { IsStatic: false, IsIndexer: false, DeclaredAccessibility: Accessibility.Public }
            let name = path + JsonNamingPolicy.CamelCase.ConvertName(property.Name)
            from field in Fields(property.Type, name + ".", [.. enclosing, type]).Prepend(name)
            select field,
        INamedTypeSymbol { TypeArguments: [.., var element] } => Fields(element, path, enclosing),
        _ => [],
    };
}
