using System.Reflection;
using System.Runtime.Loader;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace ClientSimulation;

/// <summary>Loads a build of the client with its clock and timer calls redirected to <see cref="VirtualCalls"/>.</summary>
internal sealed class VirtualTimeLoadContext(string clientPath) : AssemblyLoadContext
{
    protected override Assembly? Load(AssemblyName name)
    {
        if (name.Name != "ActorBroker.Client")
        {
            return null;
        }

        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(AppContext.BaseDirectory);
        using var client = ModuleDefinition.ReadModule(clientPath, new ReaderParameters { AssemblyResolver = resolver });
        using var simulation = ModuleDefinition.ReadModule(typeof(VirtualCalls).Assembly.Location);
        var replacements = simulation.GetType(typeof(VirtualCalls).FullName).Methods.Where(method => method.IsPublic).ToDictionary(KeyOf);
        foreach (var method in client.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody))
        {
            Redirect(method, replacements);
        }

        // A published client has precompiled code, which is dropped, and may have an older version.
        client.Attributes = ModuleAttributes.ILOnly;
        client.Architecture = TargetArchitecture.I386;
        client.Assembly.Name.Version = name.Version;
        using var image = new MemoryStream();
        client.Write(image);
        image.Position = 0;
        return LoadFromStream(image);
    }

    private static void Redirect(MethodDefinition caller, Dictionary<string, MethodDefinition> replacements)
    {
        foreach (var instruction in caller.Body.Instructions)
        {
            if (instruction.Operand is not MethodReference called || !UsesRealTime(called))
            {
                continue;
            }

            if (replacements.TryGetValue(KeyOf(called), out var replacement) && instruction.OpCode.FlowControl == FlowControl.Call)
            {
                var imported = caller.Module.ImportReference(replacement);
                instruction.OpCode = OpCodes.Call;
                instruction.Operand = called.DeclaringType is GenericInstanceType generic
                    ? new GenericInstanceMethod(imported) { GenericArguments = { generic.GenericArguments[0] } }
                    : imported;
            }
            else if (!caller.DeclaringType.FullName.Contains(".Dialer", StringComparison.Ordinal)) // The simulation opens no sockets.
            {
                throw new NotSupportedException($"{caller} uses real time through {called}. Add a replacement to {nameof(VirtualCalls)}.");
            }
        }
    }

    private static bool UsesRealTime(MethodReference method) =>
        method.Parameters.All(parameter => parameter.ParameterType.Name != nameof(TimeProvider))
        && (method.DeclaringType.Name, method.Name) switch
        {
            ("Environment", "get_TickCount" or "get_TickCount64") or ("TimeProvider", "get_System") => true,
            ("DateTimeOffset" or "DateTime", "get_UtcNow") or ("Task", "Delay") or ("Thread", "Sleep") => true,
            ("Stopwatch", _) => method.Parameters.Count < 2,
            ("CancellationTokenSource" or "Timer" or "PeriodicTimer", ".ctor" or "CreateLinkedTokenSource") => true,
            ("Task" or "Task`1" or "SemaphoreSlim", "WaitAsync") =>
                method.Parameters is [{ ParameterType.Name: "Int32" or "TimeSpan" }, ..],
            _ => false,
        };

    private static string KeyOf(MethodReference method)
    {
        var parameters = method.Parameters.Select(parameter => parameter.ParameterType.Name);
        var owner = method.DeclaringType.Name;
        return method.Name == ".ctor"
            ? $"{owner} {nameof(VirtualCalls.New)}({string.Join(',', parameters)})"
            : $"{method.ReturnType.Name} {method.Name}({string.Join(',', method.HasThis ? parameters.Prepend(owner) : parameters)})";
    }
}
