using Aspire.Hosting.ApplicationModel;

namespace ActorBroker.AspireHosting.Tests;

/// <summary>How the host would start a resource.</summary>
internal static class Resources
{
    public static async Task<string[]> ArgumentsOf(IResource resource)
    {
        var arguments = new List<object>();
        var context = new CommandLineArgsCallbackContext(arguments);
        foreach (var callback in resource.Annotations.OfType<CommandLineArgsCallbackAnnotation>())
        {
            await callback.Callback(context);
        }

        return [.. arguments.Select(static argument => argument.ToString()!)];
    }

    public static string Setting(string[] arguments, string name) => arguments.Single(argument => argument.StartsWith($"{name}=", StringComparison.Ordinal))[(name.Length + 1)..];

    public static string DataOf(string[] arguments) => arguments[Array.IndexOf(arguments, "--data-dir") + 1];
}
