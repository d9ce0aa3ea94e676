using ActorBroker.Settings.Generator;

if (args is not [var model, var reference, var output])
{
    Console.Error.WriteLine("usage: ActorBroker.Settings.Generator MODEL_DLL REFERENCE_CONF OUTPUT_DIR");
    return 2;
}

try
{
    var root = new DeclarationReader(model).ReadRoot();
    Directory.CreateDirectory(output);
    WriteIfChanged("Settings.g.cs", CodeEmitter.Emit(root));
    WriteIfChanged("reference.conf", ReferenceEmitter.Emit(root, File.ReadAllText(reference)));
    return 0;
}
catch (InvalidDataException error)
{
    Console.Error.WriteLine($"error AB0004: {error.Message} See docs/internals/settings.md.");
    return 1;
}

// An unchanged file keeps its time, so that it causes no compilation.
void WriteIfChanged(string name, string text)
{
    var path = Path.Combine(output, name);
    if (!File.Exists(path) || File.ReadAllText(path) != text)
    {
        File.WriteAllText(path, text);
    }
}
