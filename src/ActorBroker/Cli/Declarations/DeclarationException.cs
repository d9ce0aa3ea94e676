namespace ActorBroker.Cli.Declarations;

/// <summary>A declaration is invalid or cannot be applied.</summary>
/// <param name="line">The line in the file, from 1; 0 if the error concerns the whole file.</param>
internal sealed class DeclarationException(int line, string message) : Exception(message)
{
    public int Line { get; } = line;
}
