namespace ActorBroker.WebConsole;

/// <summary>Encrypts the connections of browsers.</summary>
public interface IConsoleEncryption : IDisposable
{
    /// <summary>Whether browsers are asked for certificates.</summary>
    bool AsksForCertificates { get; }

    /// <summary>Lets a browser in.</summary>
    /// <returns>What it says, and the principal of its certificate; null for none.</returns>
    /// <exception cref="IOException">It does not get in.</exception>
    Task<(Stream Stream, string? Principal)> AcceptAsync(Stream plain);
}
