<?xml version="1.0" encoding="utf-8"?>
<key id="004cf8f0-ad1b-4e91-bc97-72741888e394" version="1">
  <creationDate>2025-01-01T12:00:00Z</creationDate>
  <activationDate>2025-01-01T12:00:00Z</activationDate>
  <expirationDate>2026-12-25T23:15:08.825533Z</expirationDate>
  <descriptor deserializerType="Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel.AuthenticatedEncryptorDescriptorDeserializer, Microsoft.AspNetCore.DataProtection, Version=10.0.0.0, Culture=neutral, PublicKeyToken=adb9793829ddae60">
    <descriptor>
      <encryption algorithm="AES_256_CBC" />
      <validation algorithm="HMACSHA256" />
      <masterKey p4:requiresEncryption="true" xmlns:p4="http://schemas.asp.net/2015/03/dataProtection">
        <!-- Warning: the key below is in an unencrypted form. -->
        <value>hn73YFBSDsy5OHAC22FmOqvR5EQG9CPGR0r2URQ9MRqqdAjSfyC6kouEoH/CUPda8emwfOlJNxfN6nXAgZUFnA==</value>
      </masterKey>
    </descriptor>
  </descriptor>
</key>