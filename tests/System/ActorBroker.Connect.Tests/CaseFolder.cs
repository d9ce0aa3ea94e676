namespace ActorBroker.Connect.Tests;

/// <summary>The folder that <c>CONNECT_CASES</c> names.</summary>
internal static class CaseFolder
{
    /// <summary>The test host changes the working directory, so a relative path starts at the shell's, or else at the checkout.</summary>
    public static string? Named => Environment.GetEnvironmentVariable("CONNECT_CASES") is [_, ..] path
        ? Path.Combine(
            Environment.GetEnvironmentVariable("PWD") is { } shell && Directory.Exists(Path.Combine(shell, path)) ? shell : Checkout.Root,
            path)
        : null;
}
