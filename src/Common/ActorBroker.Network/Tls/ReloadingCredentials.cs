using System.Security.Cryptography;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;

namespace ActorBroker.Network.Tls;

/// <summary>
/// The credentials of a listener, loaded again when a file changes. It is looked at what is in the files, and not at their times: those say nothing of mounted secrets, whose
/// links change, and of file systems with coarse clocks.
/// </summary>
public sealed class ReloadingCredentials : IDisposable
{
    private readonly Action<string> failed;
    private readonly Action<ServerCredentials> changed;
    private readonly ITimer? timer;
    private readonly Lock gate = new();
    private readonly DateTime firstExpiry;
    private TlsOptions options;
    private volatile ServerCredentials current;
    private string stamp;

    /// <param name="changed">Gets new credentials when they are in use.</param>
    /// <param name="failed">Gets the reason why new files cannot be used.</param>
    /// <exception cref="TlsSettingsException">The files cannot be used at the start.</exception>
    public ReloadingCredentials(TlsOptions options, TimeProvider time, Action<ServerCredentials> changed, Action<string> failed)
    {
        (this.options, this.changed, this.failed) = (options, changed, failed);

        // Before they are loaded: what changes meanwhile is seen by the next look.
        stamp = Stamp();
        current = ServerCredentials.Load(options);
        firstExpiry = current.Certificate.NotAfter;
        var interval = TimeSpan.FromMilliseconds(options.ReloadIntervalMs);
        timer = interval > TimeSpan.Zero ? time.CreateTimer(static state => ((ReloadingCredentials)state!).Look(), this, interval, interval) : null;
    }

    /// <summary>For new connections.</summary>
    public ServerCredentials Current => current;

    /// <summary>Gets why the changed files could not be loaded; null if <see cref="Current"/> is from the latest files.</summary>
    public string? ReloadError { get; private set; }

    /// <summary>Gets whether the current certificate expires later than the first one.</summary>
    public bool IsRenewed => current.Certificate.NotAfter > firstExpiry;

    /// <summary>Why other settings cannot take the place of those that are in use; null when they can.</summary>
    public string? ProblemOf(TlsOptions next)
    {
        try
        {
            return current.Misfit(ServerCredentials.Load(next));
        }
        catch (Exception error) when (IsOfFiles(error))
        {
            return error.Message;
        }
    }

    /// <summary>Goes by these settings from now on. What is in use stays until they can be used: a file that is wrong may yet be replaced.</summary>
    public void Use(TlsOptions next)
    {
        lock (gate)
        {
            var isChanged = next != options;
            options = next;
            Look(isChanged);
        }
    }

    internal CertificateStatus Describe(string use)
    {
        var loaded = current;
        return CertificateStatus.Of(use, loaded.Certificate, loaded.FirstToExpire, ReloadError, IsRenewed);
    }

    public void Dispose() => timer?.Dispose();

    private static bool IsOfFiles(Exception error) => error is TlsSettingsException or CryptographicException or IOException or ArgumentException;

    private void Look()
    {
        // A slow file system may still be busy with the last look.
        if (!gate.TryEnter())
        {
            return;
        }

        try
        {
            Look(isChanged: false);
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <param name="isChanged">Whether there is something new, whatever is in the files.</param>
    private void Look(bool isChanged)
    {
        var found = Stamp();
        if (isChanged || found != stamp)
        {
            stamp = found;
            Reload();
        }
    }

    private void Reload()
    {
        try
        {
            current = ServerCredentials.Load(options);
        }
        catch (Exception error) when (IsOfFiles(error))
        {
            ReloadError = error.Message;
            failed(error.Message);
            return;
        }

        ReloadError = null;
        changed(current);
    }

    private string Stamp()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var file in Files())
        {
            try
            {
                hash.AppendData(SHA256.HashData(TextInput.ReadBytes(file, TextInput.MaxDataBytes).Span));
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                hash.AppendData([0]);
            }
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private IEnumerable<string> Files() =>
        new[] { options.KeyStore.Location, options.KeyStore.Certificates, options.KeyStore.Key, options.TrustStore.Location, options.TrustStore.Certificates, options.RevocationList }
            .OfType<string>().Where(static file => !CertificateStores.IsText(file));
}
