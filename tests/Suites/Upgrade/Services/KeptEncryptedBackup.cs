namespace ActorBroker.Upgrade.Services;

/// <summary>An encrypted backup, which the release writes and this build restores.</summary>
internal sealed class KeptEncryptedBackup(ServiceClient source, ServiceClient target, string program, string directory, string keysFile)
    : IKeptService
{
    private const string Topic = "sealed";

    private bool isRestored;

    public string Name => "encrypted backup";

    public async Task CreateAsync()
    {
        await source.CreateTopicAsync(Topic);
        await source.ProduceAsync(Topic, ServiceClient.InputOf(1));
        source.Run(program, "backup", "--dir", directory, "--topic", Topic, "--keys-file", keysFile);
    }

    public Task WriteAsync(int round)
    {
        if (round == 2)
        {
            target.Run(program, "restore", "--dir", directory, "--topic", Topic, "--keys-file", keysFile);
            isRestored = true;
        }

        return Task.CompletedTask;
    }

    public async Task<IEnumerable<string>> ReadAsync()
    {
        var files = Directory.GetFiles(directory, "*", SearchOption.AllDirectories);
        var isEncrypted = files.Length > 0 && !files.Any(file => File.ReadAllText(file).Contains(Topic, StringComparison.Ordinal));
        var restored = isRestored ? (await target.ConsumeAsync(Topic)).Select(static record => $"{record.ValueText}") : [];
        return restored.Prepend($"encrypted: {isEncrypted}");
    }

    public IEnumerable<string> Expect(int rounds) =>
        ["encrypted: True", .. ServiceClient.InputUpTo(rounds - 1).Select(static record => record.Value)];
}
