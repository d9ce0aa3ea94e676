using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Options;
using ActorBroker.Cli.Verbs;
using ActorBroker.Client;

namespace ActorBroker.Cli;

/// <summary>Runs a parsed verb. With several names, a failure does not prevent the rest, and JSON results form one array.</summary>
/// <param name="build">Creates the verb's command for another context.</param>
internal sealed class VerbRun(VerbCommand verb, ParseResult parsed, CommandContext context, Func<CommandContext, Command> build)
{
    public Task<int> RunAsync(CancellationToken cancellation)
    {
        var names = verb.NamesIn(parsed);
        return names.Length < 2 || verb.Subject!.ValueType.IsArray
            ? InvokeAsync(verb.Owner, context, names, cancellation)
            : RunEachAsync(names, cancellation);
    }

    private static IEnumerable<JsonNode?> ItemsOf(string output)
    {
        try
        {
            return output is "" ? [] : JsonNode.Parse(output) is var json && json is JsonArray items ? items.ToList() : [json];
        }
        catch (JsonException)
        {
            // Unexpected output must not hide what was done, or prevent the remaining names.
            return [new JsonObject { ["message"] = output.TrimEnd() }];
        }
    }

    private async Task<int> RunEachAsync(string[] names, CancellationToken cancellation)
    {
        var isJson = context.IsJson;
        var exitCode = ExitCode.Ok;
        List<JsonNode?> results = [];
        try
        {
            foreach (var name in names.Distinct())
            {
                cancellation.ThrowIfCancellationRequested();
                using var output = new StringWriter();
                exitCode = Math.Max(exitCode, await TryInvokeAsync(isJson ? context with { Out = output } : context, name, cancellation));
                results.AddRange(ItemsOf(output.ToString()));
            }

            return exitCode;
        }
        finally
        {
            if (isJson)
            {
                context.Json(results);
            }
        }
    }

    private async Task<int> TryInvokeAsync(CommandContext target, string name, CancellationToken cancellation)
    {
        try
        {
            return await InvokeAsync(build(target), target, [name], cancellation);
        }
        catch (Exception error) when (error is CommandException { ExitCode: ExitCode.Failed }
            or (KafkaException { IsRetriable: false } and not KafkaAuthenticationException))
        {
            context.Out.Flush();
            context.Fail($"{name}: {ErrorText.Of(error)}", error);
            return ExitCode.Failed;
        }
    }

    private async Task<int> InvokeAsync(Command command, CommandContext target, string[] names, CancellationToken cancellation)
    {
        try
        {
            return await InvokeWithFlagsAsync(command, target, names, cancellation);
        }
        catch (CommandException error)
        {
            throw new CommandException(VerbErrorText.Of(error, verb, parsed), error.ExitCode);
        }
    }

    private Task<int> InvokeWithFlagsAsync(Command command, CommandContext target, string[] names, CancellationToken cancellation)
    {
        var parser = new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false };
        var result = command.Parse(verb.ToFlags(parsed, names), parser);
        if (result.Errors is [var error, ..])
        {
            throw CommandException.Usage(error.Message);
        }

        if (names is [var name])
        {
            PositionalSubject.Record(result, name);
        }

        return result.InvokeAsync(new CommandInvocation(target) { IsVerb = true }, cancellation);
    }
}
