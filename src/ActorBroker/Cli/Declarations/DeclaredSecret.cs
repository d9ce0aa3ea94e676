using System.Text.RegularExpressions;

namespace ActorBroker.Cli.Declarations;

/// <summary>A secret in the file, with <c>${env:NAME}</c> placeholders.</summary>
internal sealed partial class DeclaredSecret
{
    /// <summary>The text that Connect shows in place of a secret.</summary>
    public const string Mask = Connect.Security.SecretSettings.Mask;

    private readonly int line;
    private readonly string template;

    public DeclaredSecret(int line, string template)
    {
        (this.line, this.template) = (line, template);
        if (Variable().Replace(template, "").Contains("${", StringComparison.Ordinal))
        {
            throw new DeclarationException(
                line, "a secret supports only placeholders of the form ${env:NAME}. A connector's own placeholders belong in config.");
        }

        if (template.Contains(Mask, StringComparison.Ordinal))
        {
            throw new DeclarationException(line, $"{Mask} is not a secret. Use ${{env:NAME}}.");
        }
    }

    /// <summary>Gets the text with a mask in place of each variable.</summary>
    public string Masked => Variable().Replace(template, Mask);

    /// <summary>Returns the secret, and adds it and its parts to the texts that messages must not contain.</summary>
    public string Resolve(CommandContext context, ISet<string> secrets)
    {
        var secret = Variable().Replace(template, match =>
        {
            var value = context.FindVariable(match.Groups[1].Value) is { Length: > 0 } found ? found
                : throw new DeclarationException(line, $"the environment variable {match.Groups[1].Value} is empty or not set.");
            secrets.Add(value);
            return value;
        });
        secrets.Add(secret);
        return secret;
    }

    [GeneratedRegex(@"\$\{env:([A-Za-z_][A-Za-z0-9_]*)\}")]
    private static partial Regex Variable();
}
